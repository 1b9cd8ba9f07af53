import Model
import ProconsulTestIsolation
import Testing

@testable import ProconsulLocalAgent

/// Replacing the binary of a client agent on its data directory. The files are those of Consul 1.8.7, except for line breaks
/// and the expiry of states.
@Suite(.exclusive) struct SwappedAgentTests {
  private static let files = [
    "services/e694aa37abf20c91a442da4841aeccdf": #"""
    {"Token":"","Service":{"ID":"web1","Service":"web","Tags":["a"],"Address":"","Meta":{"v":"1"},"Port":80,
    "Weights":{"Passing":1,"Warning":1},"EnableTagOverride":false,"Proxy":{"MeshGateway":{},"Expose":{}},"Connect":{},
    "CreateIndex":0,"ModifyIndex":0},"Source":"remote"}
    """#,
    "services/64f0bbaabcbae4b03682cef67893c135": #"""
    {"Token":"","Service":{"Kind":"connect-proxy","ID":"web1-sidecar-proxy","Service":"web-sidecar-proxy","Tags":["a"],
    "Address":"","Meta":{"v":"1"},"Port":21000,"Weights":{"Passing":1,"Warning":1},"EnableTagOverride":false,
    "Proxy":{"DestinationServiceName":"web","DestinationServiceID":"web1","LocalServiceAddress":"127.0.0.1",
    "LocalServicePort":80,"Upstreams":[{"DestinationType":"service","DestinationName":"db","Datacenter":"",
    "LocalBindPort":9191,"Config":null,"MeshGateway":{}}],"MeshGateway":{},"Expose":{}},"Connect":{},"CreateIndex":0,
    "ModifyIndex":0},"Source":"remote","LocallyRegisteredAsSidecar":true}
    """#,
    "services/8604aecae9ee64a74c52d4c1965bb0ef": #"""
    {"Token":"","Service":{"ID":"bare","Service":"bare","Tags":null,"Address":"","Meta":null,"Port":0,
    "Weights":{"Passing":1,"Warning":1},"EnableTagOverride":false,"Proxy":{"MeshGateway":{},"Expose":{}},"Connect":{},
    "CreateIndex":0,"ModifyIndex":0},"Source":"remote"}
    """#,
    "checks/7bd3d5f5b3cdb13aed632121206e729c": #"""
    {"Check":{"Node":"old","CheckID":"alive","Name":"Service 'web' check","Status":"critical","Notes":"","Output":"",
    "ServiceID":"web1","ServiceName":"web","ServiceTags":["a"],"Type":"ttl","Definition":{},"CreateIndex":0,"ModifyIndex":0},
    "ChkType":{"CheckID":"alive","Name":"","Status":"","Notes":"","ScriptArgs":null,"HTTP":"","Header":null,"Method":"",
    "Body":"","TCP":"","Interval":0,"AliasNode":"","AliasService":"","DockerContainerID":"","Shell":"","GRPC":"",
    "GRPCUseTLS":false,"TLSSkipVerify":false,"Timeout":0,"TTL":600000000000,"SuccessBeforePassing":0,
    "FailuresBeforeCritical":0,"ProxyHTTP":"","ProxyGRPC":"","DeregisterCriticalServiceAfter":0,"OutputMaxSize":0},
    "Token":"","Source":"remote"}
    """#,
    "checks/54172ffb6cdb96d4ad487e655b21410c": #"""
    {"Check":{"Node":"old","CheckID":"_service_maintenance:web1","Name":"Service Maintenance Mode","Status":"critical",
    "Notes":"later","Output":"","ServiceID":"web1","ServiceName":"web","ServiceTags":["a"],"Type":"maintenance",
    "Definition":{},"CreateIndex":0,"ModifyIndex":0},"ChkType":null,"Token":"","Source":"local"}
    """#,
    "checks/state/7bd3d5f5b3cdb13aed632121206e729c":
      #"{"CheckID":"alive","Output":"fine","Status":"passing","Expires":4102444800}"#,
  ]

  private func write(_ files: [String: String], to folder: TemporaryDirectory) throws {
    try AtomicFile.makeDirectory(folder.path + "/services")
    try AtomicFile.makeDirectory(folder.path + "/checks/state")
    for (name, text) in files { try AtomicFile.write(Array(text.utf8), to: "\(folder.path)/\(name)") }
  }

  private func names(in folder: TemporaryDirectory) throws -> Set<String> {
    Set(
      try ["services", "checks", "checks/state"].flatMap { kind in
        try AtomicFile.names(in: "\(folder.path)/\(kind)").map { "\(kind)/\($0)" }
      })
  }

  @Test("services, proxies, maintenance mode and reported health are restored")
  func takesOver() throws {
    let folder = try TemporaryDirectory()
    try write(Self.files, to: folder)
    let test = TestAgent(directory: folder.path)
    try test.agent.load(services: [], checks: [])
    #expect(Set(test.agent.services().map(\.id)) == ["web1", "web1-sidecar-proxy", "bare"])
    let proxy = try #require(test.agent.service("web1-sidecar-proxy"))
    #expect(proxy.locallyRegisteredAsSidecar && proxy.proxy.value.upstreams.map(\.localBindPort) == [9191])
    #expect(test.status("alive") == "passing" && test.agent.check("alive")?.output == "fine")
    #expect(test.agent.check("_service_maintenance:web1")?.notes == "later")
    // The old binary finds everything under the names that it uses.
    #expect(try names(in: folder) == Set(Self.files.keys))
    test.agent.stop()
  }

  @Test("deregistered entries do not reappear with the other binary")
  func forgets() async throws {
    let folder = try TemporaryDirectory()
    try write(Self.files, to: folder)
    let test = TestAgent(directory: folder.path)
    try test.agent.load(services: [], checks: [])
    try await test.deregister("web1")
    try await test.deregister("bare")
    test.agent.stop()
    #expect(try names(in: folder).isEmpty)
  }

  /// The fields of Consul 1.8.7, which drops services and checks with unknown fields in the proxy or definition.
  private static let knownToOldReleases = [
    "Proxy": Set([
      "DestinationServiceName", "DestinationServiceID", "LocalServiceAddress", "LocalServicePort", "Config",
      "Upstreams",
      "MeshGateway", "Expose",
    ]),
    "ChkType": Set([
      "CheckID", "Name", "Status", "Notes", "ScriptArgs", "HTTP", "Header", "Method", "Body", "TCP", "Interval",
      "AliasNode",
      "AliasService", "DockerContainerID", "Shell", "GRPC", "GRPCUseTLS", "TLSSkipVerify", "Timeout", "TTL",
      "SuccessBeforePassing", "FailuresBeforeCritical", "ProxyHTTP", "ProxyGRPC", "DeregisterCriticalServiceAfter",
      "OutputMaxSize",
    ]),
  ]

  @Test("registrations without new features only have fields that older releases know")
  func fields() async throws {
    let folder = try TemporaryDirectory()
    let test = TestAgent(directory: folder.path)
    try await test.register(
      #"{"Name": "web", "Port": 80, "Check": {"CheckID": "alive", "TTL": "10m"},"#
        + #" "Connect": {"SidecarService": {"Check": {"TTL": "10m"}}}}"#)
    try test.agent.updateTTL(check: "alive", status: "passing", output: "fine")
    test.agent.stop()
    func document(_ kind: RegistrationStore.Kind, _ id: String) throws -> Dynamic {
      let store = RegistrationStore(directory: folder.path, logger: test.agent.logger)
      return try Dynamic(json: AtomicFile.read(store.path(kind, id: id)))
    }
    func unknown(_ name: String, _ value: Dynamic?) -> [String] {
      value?.object?.members.map(\.key).filter { Self.knownToOldReleases[name]?.contains($0) != true } ?? ["no \(name)"]
    }
    for id in ["web", "web-sidecar-proxy"] {
      #expect(try unknown("Proxy", document(.services, id)["Service"]?["Proxy"]).isEmpty)
    }
    #expect(try unknown("ChkType", document(.checks, "alive")["ChkType"]).isEmpty)
    #expect(try document(.states, "alive")["Status"] == "passing")
    // printf web | md5sum
    #expect(try names(in: folder).contains("services/2567a5ec9705eb7ac2c984033e06189d"))
  }
}
