import Model
import ProconsulAuthorization
import ProconsulChecks
import Testing

@testable import ProconsulLocalAgent

@Suite struct ServiceRegistrationTests {
  private func registration(_ json: String) throws -> ServiceRegistration {
    try ServiceRegistration(ServiceDefinition(definition: json), node: "n1")
  }

  @Test("the id defaults to the name, weights to 1, and empty metadata is omitted")
  func defaults() throws {
    let service = try registration(#"{"Name": "minimal"}"#).service
    #expect(service.id == "minimal")
    #expect(service.weights == Weights())
    #expect(service.meta.isNil)
    #expect(try registration(#"{"Name": "minimal", "Meta": {}}"#).service.meta.isNil)
    #expect(service.taggedAddresses.isEmpty)
  }

  @Test("a service has all that its definition says")
  func definition() throws {
    let members = #"""
      "Kind": "connect-proxy", "ID": "w1", "Tags": ["a"], "Address": "db.example", "Port": 80, "SocketPath": "/s",
      "TaggedAddresses": {"wan": {"Address": "192.0.2.1", "Port": 1}}, "Meta": {"k": "v"},
      "Weights": {"Passing": 3, "Warning": 2}, "EnableTagOverride": true, "Proxy": {"DestinationServiceName": "db"},
      "Connect": {"Native": true}, "Locality": {"Region": "r", "Zone": "z"}
      """#
    let definition = try ServiceDefinition(definition: #"{"Name": "web", \#(members)}"#)
    #expect(try NodeService(definition) == NodeService(json: #"{"Service": "web", \#(members)}"#.utf8))
  }

  @Test("both spellings of keys are equivalent")
  func keys() throws {
    let long = try registration(
      #"{"Name": "a", "EnableTagOverride": true, "TaggedAddresses": {"wan": {"Address": "192.0.2.1", "Port": 1}}}"#)
    let short = try registration(
      #"{"name": "a", "enable_tag_override": true, "tagged_addresses": {"wan": {"address": "192.0.2.1", "port": 1}}}"#)
    #expect(long == short)
  }

  @Test(
    "an IP address is also the tagged address of its family, unless that is given",
    arguments: [
      ("192.0.2.4", ["lan_ipv4", "wan_ipv4"]), ("2001:db8::1", ["lan_ipv6", "wan_ipv6"]), ("db.example", []), ("", []),
    ])
  func taggedAddresses(address: String, names: [String]) throws {
    let service = try registration(#"{"Name": "a", "Port": 7, "Address": "\#(address)"}"#).service
    #expect(service.taggedAddresses.keys.sorted() == names)
    #expect(service.taggedAddresses.values.allSatisfy { $0 == ServiceAddress(address: address, port: 7) })
    let given = try registration(
      #"{"Name": "a", "Address": "192.0.2.4", "TaggedAddresses": {"lan_ipv4": {"Address": "192.0.2.9", "Port": 1}}}"#)
    #expect(given.service.taggedAddresses["lan_ipv4"]?.address == "192.0.2.9")
  }

  @Test("checks get ids, names and kinds")
  func checks() throws {
    let single = try registration(
      #"{"ID": "redis1", "Name": "redis", "Tags": ["t"], "Check": {"TTL": "10m", "Notes": "beat"}}"#)
    let check = try #require(single.checks.first?.check)
    #expect(single.checks.count == 1)
    #expect(check.checkID == "service:redis1")
    #expect(check.name == "Service 'redis' check")
    #expect(check.status == "critical")
    #expect(check.notes == "beat")
    #expect(check.type == "ttl")
    #expect(check.interval == "" && check.timeout == "")
    #expect(check.serviceID == "redis1" && check.serviceName == "redis" && check.serviceTags == ["t"])
    let many = try registration(
      #"{"Name": "web", "Check": {"TTL": "1m"}, "Checks": [{"CheckID": "own", "TTL": "1m", "Status": "passing"},"#
        + #" {"HTTP": "http://127.0.0.1/", "Interval": "10s", "Timeout": "1s", "Name": "named"}]}"#)
    #expect(many.checks.map(\.check.checkID) == ["service:web:1", "own", "service:web:3"])
    #expect(many.checks.map(\.definition.checkID) == ["service:web:1", "own", "service:web:3"])
    #expect(many.checks.map(\.check.status) == ["critical", "passing", "critical"])
    #expect(many.checks.map(\.check.type) == ["ttl", "ttl", "http"])
    #expect(many.checks[2].check.name == "named")
    #expect(many.checks[2].check.interval == "10s" && many.checks[2].check.timeout == "1s")
  }

  @Test(
    "refusals say what is wrong",
    arguments: [
      (#"{}"#, "Missing service name"),
      (#"{"ID": "only"}"#, "Missing service name"),
      (#"{"Name": "x", "Address": "0.0.0.0"}"#, "Invalid service address"),
      (#"{"Name": "x", "Address": "[::]"}"#, "Invalid service address"),
      (#"{"Name": "x", "Weights": {"Passing": 0, "Warning": 1}}"#, "Invalid Weights: set Passing to 1 or more"),
      (
        #"{"Name": "x", "Weights": {"Passing": 1, "Warning": -1}}"#,
        "Invalid Weights: set Warning to 0 or more"
      ),
      (
        #"{"Name": "x", "Weights": {"Passing": 70000, "Warning": 1}}"#,
        "Invalid Weights: SRV records carry no weight above 65535"
      ),
      (
        #"{"Name": "x", "Meta": {"a.b": "v"}}"#,
        "Invalid Service Meta: invalid metadata pair ('a.b', 'v'): a key may contain only letters, digits, '-' "
          + "and '_'"
      ),
      (
        #"{"Name": "x", "Meta": {"": "v"}}"#,
        "Invalid Service Meta: invalid metadata pair ('', 'v'): the key is empty"
      ),
      (
        #"{"Name": "x", "Meta": {"consul-thing": "v"}}"#,
        "Invalid Service Meta: invalid metadata pair ('consul-thing', 'v'): keys that start with 'consul-' "
          + "belong to the agent; choose another prefix"
      ),
      (
        #"{"Name": "x", "Check": {"TTL": "10s", "Interval": "5s"}}"#,
        "Invalid check: the check sets both Interval and TTL; use Interval for a check that the agent runs, "
          + "TTL for one that reports in"
      ),
      (
        #"{"Name": "x", "Checks": [{}]}"#,
        "Invalid check: the check has nothing to do; set a probe such as HTTP or TCP with an Interval, or a "
          + "positive TTL"
      ),
      (
        #"{"Name": "x", "Check": {"TTL": "10s", "Status": "bogus"}}"#,
        "unknown initial check status \"bogus\"; use passing, warning or critical"
      ),
      (
        #"{"Kind": "connect-proxy", "Name": "p"}"#,
        "Validation failed: 2 errors occurred:\n\t* the mesh cannot reach this connect-proxy; give it a Port "
          + "or a SocketPath\n\t* Proxy.DestinationServiceName is missing; name the service that this proxy "
          + "represents\n\n"
      ),
      (
        #"{"Name": "bad", "Connect": {"SidecarService": {"ID": "own-id"}}}"#,
        "Validation failed: 1 error occurred:\n\t* the agent derives a sidecar's ID from its service; remove "
          + "SidecarService.ID\n\n"
      ),
      (
        #"{"Name": "bad", "Connect": {"SidecarService": {"Kind": "mesh-gateway"}}}"#,
        "Failed Validation: 4 errors occurred:\n\t* the mesh-gateway has no Port; set the port on which it "
          + "accepts connections\n\t* Proxy.DestinationServiceName applies only to sidecars; remove it from this "
          + "mesh-gateway\n\t* Proxy.DestinationServiceID applies only to sidecars; remove it from this "
          + "mesh-gateway\n\t* Proxy.LocalServiceAddress applies only to sidecars; remove it from this "
          + "mesh-gateway\n\n"
      ),
    ])
  func refusals(json: String, text: String) {
    let error = #expect(throws: LocalAgentError.self) { try registration(json) }
    #expect(error?.description == text)
    #expect(error?.category == .invalid)
  }

  @Test(
    "odd but harmless input is taken",
    arguments: [
      #"{"Name": "   "}"#, #"{"Name": "x", "Port": 65536}"#, #"{"Name": "x", "Port": -1}"#,
      #"{"Name": "x", "Check": {}}"#,
      #"{"Name": "x", "SocketPath": "/a", "Port": 1}"#, #"{"Name": "x", "Kind": "bogus"}"#,
      #"{"Name": "x", "TaggedAddresses": {"lan": {"Address": "0.0.0.0", "Port": 1}}}"#,
    ])
  func accepted(json: String) throws {
    #expect(try registration(json).checks.isEmpty)
  }

  @Test("names that are invalid in DNS cause warnings")
  func warnings() throws {
    #expect(try registration(#"{"Name": "fine-1", "Tags": ["v1"]}"#).warnings.isEmpty)
    #expect(try registration(#"{"Name": "with.dot", "Tags": ["tag_one", "ok"]}"#).warnings.count == 2)
    let long = String(repeating: "a", count: 64)
    #expect(try registration(#"{"Name": "\#(long)"}"#).warnings.first?.contains("too long") == true)
  }

  @Test("upstreams default to services and the gateway mode of their proxy")
  func upstreams() throws {
    let proxy = try registration(
      #"{"Kind": "connect-proxy", "Name": "p", "Port": 1, "Proxy": {"DestinationServiceName": "web","#
        + #" "MeshGateway": {"Mode": "local"}, "Upstreams": [{"DestinationName": "a", "LocalBindPort": 1},"#
        + #" {"DestinationType": "prepared_query", "DestinationName": "q", "LocalBindPort": 2},"#
        + #" {"DestinationName": "b", "LocalBindPort": 3, "MeshGateway": {"Mode": "remote"}}]}}"#
    ).service.proxy.value
    #expect(proxy.upstreams.map(\.destinationType) == ["service", "prepared_query", "service"])
    #expect(proxy.upstreams.map(\.meshGateway.mode) == ["local", "", "remote"])
  }

  @Test("a managed proxy is stored separately from the catalog entry")
  func managedProxy() throws {
    let registration = try registration(
      #"{"name": "s", "port": 1, "connect": {"proxy": {"config": {"a": 1, "upstreams": [{"destination_name": "t","#
        + #" "local_bind_port": 38082}]}}}}"#)
    #expect(registration.managedProxy?.config.members.count == 1)
    #expect(registration.managedProxy?.upstreams.map(\.destinationName) == ["t"])
    #expect(registration.managedProxy?.upstreams.map(\.localBindPort) == [38082])
    #expect(registration.service.connect.isEmptyValue)
    let plain = try self.registration(#"{"name": "s", "connect": {"proxy": {}}}"#)
    #expect(plain.managedProxy == ManagedProxy())
    let error = #expect(throws: LocalAgentError.self) {
      try self.registration(#"{"name": "s", "connect": {"proxy": {"config": {"upstreams": [7]}}}}"#)
    }
    #expect(error?.description.contains("connect.proxy.config.upstreams") == true)
  }
}

@Suite struct SidecarRegistrationTests {
  private func sidecar(_ json: String) throws -> SidecarRegistration {
    try #require(try ServiceRegistration(ServiceDefinition(definition: json), node: "n1").sidecar)
  }

  @Test("a sidecar inherits missing settings from its service")
  func defaults() throws {
    var sidecar = try sidecar(
      #"{"ID": "api-7", "Name": "api", "Port": 8080, "Tags": ["v1"], "Meta": {"k": "v"}, "Address": "10.0.0.5","#
        + #" "Token": "t", "Connect": {"SidecarService": {}}}"#)
    #expect(sidecar.service.id == "api-7-sidecar-proxy")
    #expect(sidecar.service.service == "api-sidecar-proxy")
    #expect(sidecar.service.kind == ServiceKind.connectProxy)
    #expect(sidecar.service.tags == ["v1"] && sidecar.service.meta == ["k": "v"])
    #expect(sidecar.service.locallyRegisteredAsSidecar)
    #expect(sidecar.token == "t")
    let proxy = sidecar.service.proxy.value
    #expect(proxy.destinationServiceName == "api" && proxy.destinationServiceID == "api-7")
    #expect(proxy.localServiceAddress == "127.0.0.1" && proxy.localServicePort == 8080)
    #expect(sidecar.needsPort)
    sidecar.listen(on: 21000)
    #expect(sidecar.service.taggedAddresses["lan_ipv4"] == ServiceAddress(address: "10.0.0.5", port: 21000))
    #expect(
      sidecar.checks.map(\.check.checkID) == ["service:api-7-sidecar-proxy:1", "service:api-7-sidecar-proxy:2"])
    #expect(sidecar.checks.map(\.check.name) == ["Connect Sidecar Listening", "Connect Sidecar Aliasing api-7"])
    #expect(sidecar.checks.map(\.check.type) == ["tcp", "alias"])
    #expect(sidecar.checks[0].definition.tcp == "10.0.0.5:21000")
    #expect(sidecar.checks[0].check.interval == "10s" && sidecar.checks[1].check.interval == "")
    #expect(sidecar.checks[1].definition.aliasService == "api-7")
  }

  @Test("without an address the proxy is checked on localhost")
  func listensLocally() throws {
    var sidecar = try sidecar(#"{"Name": "web", "Connect": {"SidecarService": {}}}"#)
    sidecar.listen(on: 21000)
    #expect(sidecar.checks[0].definition.tcp == "127.0.0.1:21000")
  }

  @Test(arguments: [
    (#""LocalServiceAddress": "::1""#, "127.0.0.1:21000"), (#""Config": {"bind_address": "::"}"#, "127.0.0.1:21000"),
    (#""Config": {"bind_address": "fd00::1", "bind_port": 20000}"#, "[fd00::1]:20000"),
  ])
  func theProxyIsCheckedWhereItListens(proxy: String, address: String) throws {
    let sidecar = try sidecar(#"{"Name": "web", "Connect": {"SidecarService": {"Port": 21000, "Proxy": {\#(proxy)}}}}"#)
    #expect(sidecar.checks[0].definition.tcp == address)
  }

  @Test(arguments: [
    ("", 80, [9102, 80]), (#""LocalServicePort": 81"#, 81, [9102, 81]),
    (#""LocalServicePorts": [{"Name": "http", "Port": 82, "Default": true}]"#, 82, [82]),
  ])
  func aSidecarInheritsNamedPorts(proxy: String, port: Int, ports: [Int]) throws {
    let sidecar = try sidecar(
      #"{"Name": "web", "Ports": [{"Name": "metrics", "Port": 9102}, {"Name": "http", "Port": 80, "Default": true}],"#
        + #" "Connect": {"SidecarService": {"Proxy": {\#(proxy)}}}}"#)
    let settings = sidecar.service.proxy.value
    #expect(settings.localServicePort == port && settings.localServicePorts.map(\.port) == ports)
  }

  @Test("the sidecar's own settings take precedence")
  func own() throws {
    let sidecar = try sidecar(
      #"{"Name": "db", "Port": 5432, "Tags": ["a"], "Connect": {"SidecarService": {"Name": "db-proxy", "Port": 20555,"#
        + #" "Tags": ["own"], "Meta": {"own": "1"}, "Check": {"TTL": "10m", "Status": "passing"},"#
        + #" "Proxy": {"Upstreams": [{"DestinationName": "cache", "LocalBindPort": 6379}]}}}}"#)
    #expect(sidecar.service.id == "db-sidecar-proxy" && sidecar.service.service == "db-proxy")
    #expect(sidecar.service.port == 20555 && !sidecar.needsPort)
    #expect(sidecar.service.tags == ["own"])
    #expect(sidecar.service.proxy.value.upstreams.first?.destinationType == "service")
    #expect(sidecar.checks.map(\.check.checkID) == ["service:db-sidecar-proxy"])
    #expect(sidecar.checks.map(\.check.status) == ["passing"])
  }
}

@Suite struct CheckRegistrationTests {
  private func registration(_ json: String, origin: CheckOrigin = .api) throws -> CheckRegistration {
    try CheckRegistration(CheckDefinition(definition: json), origin: origin, node: "n1")
  }

  @Test("the id defaults to the name; durations are always shown")
  func fields() throws {
    let check = try registration(#"{"Name": "Only Name", "TTL": "10m"}"#).check
    #expect(check.checkID == "Only Name" && check.name == "Only Name" && check.status == "critical")
    #expect(check.type == "ttl" && check.interval == "0s" && check.timeout == "0s")
    let http = try registration(
      #"{"id": "h", "name": "n", "http": "http://127.0.0.1/", "interval": "10m", "service_id": "web1", "notes": "x"}"#
    ).check
    #expect(http.checkID == "h" && http.serviceID == "web1" && http.interval == "10m0s" && http.type == "http")
    #expect(http.notes == "x")
  }

  @Test("checks of configuration files have no type")
  func fromFile() throws {
    #expect(try registration(#"{"name": "a", "ttl": "1m"}"#, origin: .configurationFile).check.type == "")
  }

  @Test(
    "refusals say what is wrong",
    arguments: [
      (#"{}"#, "Missing check name"), (#"{"ID": "x", "TTL": "10s"}"#, "Missing check name"),
      (
        #"{"Name": "x"}"#,
        "Invalid check: the check has nothing to do; set a probe such as HTTP or TCP with an Interval, or a "
          + "positive TTL"
      ),
      (
        #"{"Name": "x", "TTL": "-5s"}"#,
        "Invalid check: the check has nothing to do; set a probe such as HTTP or TCP with an Interval, or a "
          + "positive TTL"
      ),
      (#"{"Name": "x", "TTL": "10s", "Status": "sideways"}"#, "Bad check status"),
      (
        #"{"Name": "x", "TCP": "127.0.0.1:1"}"#,
        "Invalid check: the check has no positive Interval; set how often the agent should run it, such as \"10s\""
      ),
      (
        #"{"Name": "y", "TTL": "10s", "OutputMaxSize": -1}"#,
        "Invalid check: OutputMaxSize is negative; set a size in bytes, or omit it for the default"
      ),
    ])
  func refusals(json: String, text: String) {
    let error = #expect(throws: LocalAgentError.self) { try registration(json) }
    #expect(error?.description == text)
  }
}
