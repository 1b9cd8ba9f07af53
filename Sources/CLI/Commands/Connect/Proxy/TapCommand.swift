import ConsulClient
import Model
import ProconsulDataPlane
import ProconsulProxySpec

/// `consul connect tap`: the live traffic through the built-in sidecars of a service.
enum TapCommand {
  private static let json = Flag.bool("json", "Print JSON, one request per line.")

  static var command: Command {
    Command(
      usage: "Usage: consul connect tap [options] SERVICE",
      about: """
        Shows the live requests to and from a service. Each request is printed when it finishes, with its status and
        duration. The command runs until it is interrupted.

            $ consul connect tap web

        The command connects to each sidecar of the service that runs the built-in proxy. The token needs service:write
        for the service.
        """,
      clientFlags: ClientFlags.connection, flags: ClientFlags.tenancy + [json.any]
    ) { given in
      try given.requireArguments(atMost: 1)
      guard let label = given.arguments.first else { throw CommandFailure("Missing SERVICE argument", showsHelp: true) }
      let (name, invocation) = try await given.placing(onlyService: label)
      let client = try invocation.quietClient()
      let sidecars = try await client.perform(APIRequest("GET", "/v1/catalog/connect/\(name)")).json().array?
        .filter { $0["ServiceKind"]?.string == ServiceKind.connectProxy }
      guard let sidecars, !sidecars.isEmpty else {
        throw CommandFailure("No sidecar of \(name) is registered, or the token may not read it")
      }
      let identity = try await explaining("Error getting the certificate of \(name)") {
        try await Self.identity(of: name, client)
      }
      try await withThrowingTaskGroup(of: Void.self) { tasks in
        defer { tasks.cancelAll() }
        tasks.addTask { try await watchPermission(for: name, client) }
        for sidecar in sidecars { tasks.addTask { await follow(sidecar, as: identity, invocation) } }
        for _ in sidecars { try await tasks.next() }
      }
      return 1
    }
  }

  /// Throws once the token may no longer fetch the certificate. Sidecars cannot check that, because they never see the
  /// token.
  private static func watchPermission(for service: String, _ client: ConsulClient) async throws {
    while true {
      try await Task.sleep(for: .seconds(2))
      if (try? await client.send(APIRequest("GET", "/v1/agent/connect/ca/leaf/\(service)")))?.status == 403 {
        throw CommandFailure("The token may no longer tap \(service)")
      }
    }
  }

  private static func identity(of service: String, _ client: ConsulClient) async throws -> ProxyIdentity {
    let leaf = try await client.perform(APIRequest("GET", "/v1/agent/connect/ca/leaf/\(service)")).json()
    var identity = ProxyIdentity()
    identity.certificate = leaf["CertPEM"]?.string ?? ""
    identity.privateKey = Secret(leaf["PrivateKeyPEM"]?.string ?? "")
    identity.roots = try await client.mesh.authorityRoots()["Roots"]?.array?.compactMap { $0["RootCert"]?.string } ?? []
    return identity
  }

  private static func follow(_ sidecar: Dynamic, as identity: ProxyIdentity, _ invocation: Invocation) async {
    let host = ["ServiceAddress", "Address"].compactMap { sidecar[$0]?.string }.first { !$0.isEmpty } ?? ""
    let name = "\(sidecar["ServiceID"]?.string ?? "") on \(sidecar["Node"]?.string ?? "")"
    do {
      try await Tap.follow(host: host, port: Int(sidecar["ServicePort"]?.int ?? 0), as: identity) { event in
        guard let event else { return invocation.console.err("Tapping \(name)") }
        invocation.console.out(invocation[json] ? event.json : line(event))
      }
      invocation.console.err("\(name) has closed the tap")
    } catch {
      if Task.isCancelled { return }
      invocation.console.err("Cannot tap \(name): \(describe(error))")
    }
  }

  private static func line(_ event: TapEvent) -> String {
    let what = event.method.isEmpty ? "TCP" : "\(event.method) \(event.path)  \(event.status)"
    let time = String(event.time.description.dropFirst("2006-01-02T".count).prefix("15:04:05".count))
    return [time, "\(event.source) => \(event.destination)", what, "\(event.duration)", event.instance, event.failure]
      .filter { !$0.isEmpty }.joined(separator: "  ").printable()
  }
}
