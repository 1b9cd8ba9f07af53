import Model
import Testing

@testable import ProconsulCloudJoin
@testable import ProconsulOutbound

/// Google, Azure, DigitalOcean, Hetzner, SRV records and programs.
@Suite struct ProviderTests {
  private static let token = #"{"access_token": "granted"}"#

  @Test(arguments: [false, true])
  func aFederatedIdentityIsExchangedForAToken(impersonates: Bool) async throws {
    let account = impersonates ? #""service_account_impersonation_url": "https://iam.test/a:generateAccessToken","# : ""
    let file = """
      {"type": "external_account", "audience": "pool", "subject_token_type": "jwt", \(account)
       "credential_source": {"file": "/t", "format": {"type": "json", "subject_token_field_name": "id"}}}
      """
    let host = FakeHost(files: ["/c": file, "/t": #"{"id": "mine"}"#]) { _ in
      (200, #"{"access_token": "federated", "accessToken": "impersonated"}"#)
    }
    let token = try await GoogleEnvironment.accessToken(scope: "storage", file: "/c", on: host, retry: .never)
    #expect(token.revealed == (impersonates ? "impersonated" : "federated"))
    let exchange = try #require(host.sent.first?.request)
    #expect(exchange.url == "https://sts.googleapis.com/v1/token" && exchange.text.hasSuffix("=jwt&subject_token=mine"))
    #expect(exchange.text.contains(impersonates ? "%2Fcloud-platform&" : "%2Fstorage&"))
    #expect(host.sent.last?.request.header("Authorization") == (impersonates ? "Bearer federated" : ""))
  }

  @Test func gceNeedsBothTagAndLabelInAnyZone() async throws {
    let user = #"{"type": "authorized_user", "client_id": "i", "client_secret": "s", "refresh_token": "r"}"#
    let host = FakeHost(
      variables: ["HOME": "/h"], files: ["/h/.config/gcloud/application_default_credentials.json": user]
    ) { request in
      if request.text == "grant_type=refresh_token&client_id=i&client_secret=s&refresh_token=r" {
        return (200, Self.token)
      }
      if request.url.hasSuffix("/projects/p/zones?filter=name%20eq%20eu-.%2A") {
        return (200, #"{"items": [\#((1...20).map { #"{"name": "z\#($0)"}"# }.joined(separator: ","))]}"#)
      }
      guard request.url.contains("/z1/") || request.url.contains("/z20/") else { return (200, "{}") }
      let instances = """
        {"items": [{"tags": {"items": ["t"]}, "networkInterfaces": [{"networkIP": "10.0.9.1"}]},
          {"labels": {"k": "v"}, "networkInterfaces": [{"networkIP": "10.0.9.2"}]},
          {"tags": {"items": ["u", "t"]}, "labels": {"k": "v"},
           "networkInterfaces": [{"networkIP": "10.0.0.\(request.url.contains("/z1/") ? 1 : 2)"}, {"networkIP": "10.0.9.3"}]}]}
        """
      return (200, instances)
    }
    let query = "provider=gce project_name=p zone_pattern=eu-.* tag_value=t label_key=k label_value=v"
    #expect(try await host.addresses(query) == ["10.0.0.1", "10.0.0.2"])
  }

  @Test(arguments: [
    (
      ["ARM_TENANT_ID": "t", "ARM_CLIENT_ID": "c", "ARM_CLIENT_SECRET": "arm", "AZURE_CLIENT_SECRET": "own"],
      "client_secret=arm", true
    ),
    (["AZURE_TENANT_ID": "t", "AZURE_CLIENT_ID": "c", "AZURE_CLIENT_SECRET": "own"], "client_secret=own", true),
    (
      ["AZURE_TENANT_ID": "t", "AZURE_CLIENT_ID": "c", "AZURE_FEDERATED_TOKEN_FILE": "/t"], "client_assertion=identity",
      true
    ),
    (["AZURE_CLIENT_ID": "c", "AZURE_POD_IDENTITY_AUTHORITY_HOST": "http://metadata.test"], "&client_id=c", false),
    (
      ["IDENTITY_ENDPOINT": "http://metadata.test", "IDENTITY_HEADER": "h"],
      "2019-08-01&resource=https%3A%2F%2Fmanagement.azure.com", false
    ),
  ])
  func azureUsesTheFirstCompleteCredentials(_ variables: [String: String], _ ending: String, _ usesProxy: Bool)
    async throws
  {
    let more = ["ARM_SUBSCRIPTION_ID": "s", "HTTP_PROXY": "proxy.test", "HTTPS_PROXY": "proxy.test"]
    let host = FakeHost(variables: variables.merging(more) { $1 }, files: ["/t": "identity\n"]) { _ in (200, Self.token)
    }
    _ = try await host.addresses("provider=azure tag_name=a tag_value=b")
    let (request, proxy) = try #require(host.sent.first)
    #expect((request.url + request.text).hasSuffix(ending) && (proxy != nil) == usesProxy)
    #expect(host.sent.last?.request.header("Authorization") == "Bearer granted")
  }

  @Test(arguments: [
    "https://other.test/a", "http://management.azure.com/a", "https://management.azure.com@other.test/",
  ])
  func azureSendsItsTokenToNoOtherHost(_ link: String) async {
    let host = FakeHost { _ in (200, #"{"access_token": "granted", "nextLink": "\#(link)"}"#) }
    let error = await host.error(
      "provider=azure tag_name=a tag_value=b subscription_id=s tenant_id=t client_id=c secret_access_key=k")
    #expect(error.hasPrefix("the link to the next page is not at") && host.sent.count == 2)
  }

  @Test func dropletsAreOfTheRegionAndPrivate() async throws {
    let host = FakeHost { _ in
      let droplets = """
        {"droplets": [{"region": {"slug": "ams3"}, "networks": {"v4": [{"type": "private", "ip_address": "10.0.0.9"}]}},
          {"region": {"slug": "fra1"}, "networks": {"v4": [{"type": "public", "ip_address": "192.0.2.1"}, {"type": "private", "ip_address": "10.0.0.1"}]}}]}
        """
      return (200, droplets)
    }
    #expect(try await host.addresses("provider=digitalocean region=fra1 tag_name=t api_token=k") == ["10.0.0.1"])
    #expect(host.sent.map(\.request.url) == ["https://api.digitalocean.com/v2/droplets?tag_name=t&per_page=200&page=1"])
  }

  @Test(arguments: [("private_v4", "10.0.0.1"), ("public_v4", "192.0.2.1"), ("public_v6", "2001:db8::1")])
  func hetznerServersAreOfTheLocation(_ type: String, _ expected: String) async throws {
    let host = FakeHost { _ in
      let servers = """
        {"servers": [{"datacenter": {"location": {"name": "nbg1"}}, "private_net": [{"ip": "10.0.0.9"}]},
          {"location": {"name": "fsn1"}, "private_net": [{"ip": "10.0.0.1"}],
           "public_net": {"ipv4": {"ip": "192.0.2.1"}, "ipv6": {"ip": "2001:db8::/64"}}}]}
        """
      return (200, servers)
    }
    #expect(try await host.addresses("provider=hcloud location=fsn1 api_token=k address_type=\(type)") == [expected])
  }

  @Test(arguments: [
    (#"{"links": {"pages": {"next": "more"}}}"#, "more than 1000 pages", 1000), ("<html>", "not a JSON object", 1),
  ])
  func listsEnd(_ page: String, _ reason: String, _ requests: Int) async {
    let host = FakeHost { _ in (200, page) }
    #expect(await host.error("provider=digitalocean api_token=k").contains(reason))
    #expect(host.sent.count == requests)
  }

  @Test func srvRecordsAreSearchedLikeOtherNames() async throws {
    let targets = [
      ServiceTarget(host: "a.test.", port: 1, addresses: []),
      ServiceTarget(host: "b.test.", port: 2, addresses: ["fd00::1"]),
      ServiceTarget(host: ".", port: 3, addresses: []), ServiceTarget(host: "a=b.", port: 4, addresses: []),
    ]
    let host = FakeHost(
      files: ["/etc/resolv.conf": "# a comment\nnameserver 192.0.2.53\nsearch one two\noptions rotate ndots:5"],
      records: ["_serf._udp.consul.two": targets])
    #expect(
      try await host.addresses("provider=srv service=serf proto=udp domain=consul") == ["a.test:1", "[fd00::1]:2"])
    #expect(host.called == [["_serf._udp.consul.one", "192.0.2.53"], ["_serf._udp.consul.two", "192.0.2.53"]])
    #expect(await host.error("provider=srv service=serf domain=consul.") == "_serf._tcp.consul. has no SRV records")
  }

  @Test func programsGetTheirWordsAsWritten() async throws {
    let output = "10.0.0.1\n 10.0.0.1 fd00::1:2\t[fd00::1]:2 10.0.0.2:9301\n"
    let host = FakeHost(program: ProgramResult(failure: nil, output: Array(output.utf8), errors: []))
    #expect(
      try await host.addresses(#"exec=find  provider=os a="b""#) == [
        "10.0.0.1", "fd00::1:2", "[fd00::1]:2", "10.0.0.2:9301",
      ])
    #expect(host.called == [["find", "provider=os", #"a="b""#]])
  }

  @Test func aSecretAtTheEndOfTheExcerptIsNotCutInHalf() async {
    let filler = String(repeating: "x", count: 1020)
    let host = FakeHost(
      program: ProgramResult(failure: "exit status 1", output: [], errors: Array("\(filler)hush-hush".utf8)))
    #expect(await host.error("exec=find api_key=hush-hush") == "find: exit status 1: \(filler)hidd")
  }
}
