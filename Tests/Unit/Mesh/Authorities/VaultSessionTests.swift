import Model
import ProconsulMeshRules
import ProconsulOutbound
import Synchronization
import Testing

@testable import ProconsulAuthorities
@testable import ProconsulCA

/// Vault and the clouds are a function, and time is a number: nothing here uses the network.
@Suite struct VaultSessionTests {
  private final class World: ProviderTransport {
    typealias Answer = @Sendable (OutboundRequest) -> (status: Int, body: Dynamic)

    let requests = Mutex<[OutboundRequest]>([])
    let seconds = Atomic<UInt64>(100)
    private let answer: Answer

    init(_ answer: @escaping Answer) { self.answer = answer }

    func perform(
      _ request: OutboundRequest, _ completion: @escaping @Sendable (Result<OutboundResponse, OutboundFailure>) -> Void
    ) {
      requests.withLock { $0.append(request) }
      let (status, body) = answer(request)
      completion(.success(OutboundResponse(status: status, body: Array((body.string ?? body.json).utf8))))
    }

    func session(_ name: String, _ credentials: Dynamic) throws -> VaultSession {
      let config = DynamicMap(
        DynamicObject([
          ("Address", "http://vault"), ("IntermediatePKIPath", "i"), ("Namespace", "n"), (name, credentials),
        ]))
      let options = try VaultOptions(config, isPrimary: false)
      let api = try VaultAPI(
        options, on: Machine(variables: [:], transport: self), secrets: VaultSecrets.all(in: config))
      let login = VaultLogin(machine: Machine(variables: [:], transport: self), files: CredentialFiles(named: []))
      return VaultSession(api, options, login: login) { self.seconds.load(ordering: .relaxed) * 1_000_000_000 }
    }

    /// The last parts of the paths that were asked for since the last call.
    func calls(thenWait wait: UInt64 = 0) -> [String] {
      seconds.add(wait, ordering: .relaxed)
      return requests.withLock { requests in
        defer { requests = [] }
        return requests.map { String($0.url.split(separator: "/").last ?? "") }
      }
    }
  }

  private static let approle: Dynamic = ["Type": "approle", "Params": ["role_id": "rrr", "secret_id": "s3cret"]]

  private static func lease(_ seconds: Int64) -> (Int, Dynamic) {
    (200, ["auth": ["client_token": "t", "lease_duration": .int(seconds), "renewable": true]])
  }

  @Test func aTokenIsRenewedHalfWayAndItsEndIsAnnounced() async throws {
    let granted = Atomic<Int64>(100)
    let world = World { request in
      guard request.url.hasSuffix("lookup-self") else { return Self.lease(granted.load(ordering: .relaxed)) }
      return (200, ["data": ["ttl": 10, "creation_ttl": 10, "renewable": true]])
    }
    let session = try world.session("Token", "t")
    #expect(try await session.maintain().next == .seconds(50))
    #expect(world.calls(thenWait: 49) == ["lookup-self", "renew-self"])
    #expect(try await session.maintain().next == .seconds(1))
    #expect(world.calls(thenWait: 1) == [])
    granted.store(30, ordering: .relaxed)
    #expect(try await session.maintain().next == .seconds(5))
    #expect(world.calls(thenWait: 5) == ["renew-self"])
    granted.store(25, ordering: .relaxed)
    #expect(try await session.maintain().warning?.cause.contains("cannot be renewed") == true)
  }

  @Test(arguments: [12, 8, 2] as [Int64])
  func renewalsGoOnAfterThePeriodOfTheRoleWasShortened(period: Int64) async throws {
    let world = World { request in
      guard request.url.hasSuffix("lookup-self") else { return Self.lease(period) }
      return (200, ["data": ["ttl": 16, "creation_ttl": 16, "renewable": true]])
    }
    let session = try world.session("Token", "t")
    for _ in 0..<5 {
      let upkeep = try await session.maintain()
      let next = try #require(upkeep.next).components.seconds
      #expect(upkeep.warning == nil && next <= period / 2)
      #expect(world.calls(thenWait: UInt64(next)).last == "renew-self")
    }
  }

  @Test func aStandbyThatIsBehindIsAPassingFailure() async throws {
    let world = World { _ in (412, ["errors": ["required index state not present"]]) }
    let error = await #expect(throws: CAProviderError.self) { try await world.session("Token", "t").maintain() }
    let rule = try #require(world.requests.withLock { $0.first?.retry })
    #expect(error?.kind == .unavailable && rule.isTransient(OutboundResponse(status: 412, body: [])))
  }

  @Test func theVariablesOfVaultFillInWhatTheOptionsLeaveOpen() throws {
    func route(_ variables: [String: String], _ more: DynamicObject = DynamicObject()) throws -> OutboundRoute {
      var config = more
      for name in ["Token", "IntermediatePKIPath"] { config[name] = "a" }
      config["Address"] = "https://vault"
      let machine = Machine(variables: variables, transport: World { _ in (200, [:]) })
      return try OutboundRoute(VaultOptions(DynamicMap(config), isPrimary: false).tls, on: machine)
    }
    let all = try route([
      "VAULT_CACERT": "/ca", "VAULT_CLIENT_CERT": "/c", "VAULT_CLIENT_KEY": "/k", "VAULT_TLS_SERVER_NAME": "n",
    ])
    #expect(
      all.trust == .files(file: "/ca") && all.identity == .files(certificate: "/c", key: "/k") && all.serverName == "n")
    #expect(try route(["VAULT_SKIP_VERIFY": "1"]).trust == .unverified)
    #expect(try route(["VAULT_SKIP_VERIFY": "1"], DynamicObject([("CAFile", "/own")])).trust == .files(file: "/own"))
    #expect(throws: CAOptionError.self) { try route(["VAULT_CLIENT_CERT": "/c"]) }
  }

  @Test func aTokenThatIsPartlyUsedUpIsStillRenewed() async throws {
    let world = World { request in
      guard request.url.hasSuffix("lookup-self") else { return Self.lease(100) }
      return (200, ["data": ["ttl": 10, "creation_ttl": 100, "renewable": true]])
    }
    #expect(try await world.session("Token", "t").maintain().warning == nil)
    #expect(world.calls() == ["lookup-self", "renew-self"])
  }

  @Test func aTokenThatNearsItsMaximumIsReplacedByALogin() async throws {
    let left = Atomic<Int64>(65)
    let world = World { Self.lease($0.url.hasSuffix("login") ? 100 : left.subtract(5, ordering: .relaxed).newValue) }
    let session = try world.session("AuthMethod", Self.approle)
    for (call, wait) in [("login", 50), ("renew-self", 5), ("renew-self", 28)] as [(String, UInt64)] {
      _ = try await session.maintain()
      #expect(world.calls(thenWait: wait) == [call])
    }
    #expect(try await session.maintain().warning == nil)
    #expect(world.calls() == ["login"])
  }

  @Test(arguments: [(403, ["x", "lookup-self", "login", "x"]), (200, ["x", "lookup-self"])])
  func onlyARevokedTokenLeadsToAnotherLogin(lookup: Int, calls: [String]) async throws {
    let world = World { request in
      request.url.hasSuffix("login") ? Self.lease(100) : (request.url.hasSuffix("lookup-self") ? lookup : 403, [:])
    }
    let session = try world.session("AuthMethod", Self.approle)
    _ = try await session.maintain()
    _ = world.calls(thenWait: 2)
    await #expect(throws: CAProviderError.self) { try await session.send(VaultCall(.get, "x", in: "")) }
    #expect(world.calls() == calls)
  }

  @Test func aSecretThatVaultRepeatsIsNotPassedOn() async throws {
    let session = try World { _ in (400, ["errors": ["invalid\nsecret s3cret"]]) }.session("AuthMethod", Self.approle)
    let error = await #expect(throws: CAProviderError.self) { try await session.maintain() }
    #expect(error?.cause == "Vault answered PUT auth/approle/login with 400 invalid secret <hidden>")
  }

  /// The body of the login, and the requests before it.
  private func login(_ type: String, _ parameters: Dynamic) async throws -> (body: Dynamic, earlier: [OutboundRequest])
  {
    let world = World { request in
      if request.url == "http://vault/v1/auth/\(type)/login" { return Self.lease(100) }
      if request.url.contains("/identity?") { return (200, "of-instance") }
      let compute: Dynamic = [
        "name": "vm", "subscriptionId": "sub", "resourceGroupName": "group", "vmScaleSetName": "",
      ]
      return (200, ["access_token": "access", "signedJwt": "signed", "compute": compute])
    }
    _ = try await world.session("AuthMethod", ["Type": .string(type), "Params": parameters]).maintain()
    let requests = world.requests.withLock { $0 }
    let last = try #require(requests.last)
    #expect(last.headers.contains { $0 == ("X-Vault-Namespace", "n") })
    return (try Dynamic(json: last.body), requests.dropLast())
  }

  @Test func googleVouchesForAnInstanceOrAServiceAccount() async throws {
    let instance = try await login("gcp", ["role": "mesh", "type": "gce"])
    #expect(instance.body == ["role": "mesh", "jwt": "of-instance"])
    #expect(instance.earlier[0].url.hasSuffix("/default/identity?audience=http%3A%2F%2Fvault%2Fmesh&format=full"))
    let account = try await login("gcp", ["role": "mesh", "type": "iam", "service_account_email": "a@b"])
    #expect(account.body == ["role": "mesh", "jwt": "signed"])
    let payload = try #require(try Dynamic(json: account.earlier[1].body)["payload"]?.string)
    let claims = try Dynamic(json: Array(payload.utf8))
    #expect(claims["aud"] == "vault/mesh" && claims["sub"] == "a@b")
  }

  @Test func azureVouchesForAMachine() async throws {
    let (body, earlier) = try await login("azure", ["role": "mesh", "resource": "r", "client_id": "c"])
    #expect(
      body == [
        "role": "mesh", "jwt": "access", "subscription_id": "sub", "resource_group_name": "group", "vm_name": "vm",
      ])
    #expect(earlier[0].url.contains("client_id=c") && earlier[0].url.contains("resource=r"))
  }

  @Test func aRequestToAWSIsSignedForVaultToSend() async throws {
    let parameters: Dynamic = [
      "role": "mesh", "access_key": "AKID", "secret_key": "k", "header_value": "vault", "region": "eu-west-1",
    ]
    let (body, earlier) = try await login("aws", parameters)
    func decoded(_ name: String) throws -> [UInt8] { try Base64.decode(body[name]?.string ?? "").get() }
    #expect(earlier.isEmpty)
    #expect(try decoded("iam_request_url") == Array("https://sts.eu-west-1.amazonaws.com/".utf8))
    let signature = try #require(
      try Dynamic(json: decoded("iam_request_headers"))["Authorization"]?.array?.first?.string)
    #expect(signature.contains("/eu-west-1/sts/") && signature.contains("x-vault-aws-iam-server-id"))
  }
}
