import Model
import Testing

@testable import ProconsulLocalAgent

/// A service as `/v1/agent/service/` shows it.
@Suite struct AgentServiceTests {
  @Test("a proxy is shown without what is empty and what only the catalog has")
  func proxy() throws {
    let service = try NodeService(json: Self.proxy.utf8)
    let text = #"""
      {"Kind":"connect-proxy","ID":"p1","Service":"proxy","Tags":["a","b"],"Meta":{"k":"v"},"Port":80,\#
      "Address":"192.0.2.1","SocketPath":"/s","TaggedAddresses":{"wan":{"Address":"192.0.2.2","Port":2}},\#
      "Weights":{"Passing":3,"Warning":2},"EnableTagOverride":true,"CreateIndex":5,"ModifyIndex":300,\#
      "ContentHash":"abc","Proxy":{"EnvoyExtensions":[{"Name":"x","Required":true,"Arguments":{"c":"d"},\#
      "ConsulVersion":"1","EnvoyVersion":"2"}],"DestinationServiceName":"n","DestinationServiceID":"i",\#
      "LocalServiceAddress":"127.0.0.1","LocalServicePort":8080,"LocalServiceSocketPath":"/l","Mode":"transparent",\#
      "TransparentProxy":{"OutboundListenerPort":15001,"DialedDirectly":true},"Config":{"a":1},\#
      "Upstreams":[{"DestinationType":"service","DestinationPartition":"pt","DestinationNamespace":"ns",\#
      "DestinationPeer":"pe","DestinationName":"db","Datacenter":"dc2",\#
      "LocalBindAddress":"127.0.0.2","LocalBindPort":9000,"LocalBindSocketPath":"/u","LocalBindSocketMode":"0600",\#
      "Config":{"b":"c"},"MeshGateway":{"Mode":"local"}}],"MeshGateway":{"Mode":"remote"},\#
      "Expose":{"Checks":true,"Paths":[{"ListenerPort":1,"Path":"/h","LocalPathPort":2,"Protocol":"http",\#
      "ParsedFromCheck":true}]},"AccessLogs":{"Enabled":true,"DisableListenerLogs":true,"Type":"file","Path":"/a",\#
      "JSONFormat":"j","TextFormat":"t"}},"Connect":{"Native":true},"PeerName":"peer","Datacenter":"dc1",\#
      "Locality":{"Region":"r","Zone":"z"}}
      """#
    #expect(AgentService(service, datacenter: "dc1", contentHash: "abc").json == text)
  }

  @Test("a service that says nothing has the usual weights, no proxy and no mesh")
  func bare() {
    let text = #"""
      {"ID":"","Service":"","Tags":[],"Meta":{},"Port":0,"Address":"","Weights":{"Passing":1,"Warning":1},\#
      "EnableTagOverride":false,"Datacenter":"dc1"}
      """#
    #expect(AgentService(NodeService(), datacenter: "dc1").json == text)
  }

  static let proxy = #"""
    {"Kind": "connect-proxy", "ID": "p1", "Service": "proxy", "Tags": ["a", "b"], "Address": "192.0.2.1",
    "TaggedAddresses": {"wan": {"Address": "192.0.2.2", "Port": 2}}, "Meta": {"k": "v"}, "Port": 80, "SocketPath": "/s",
    "Weights": {"Passing": 3, "Warning": 2}, "EnableTagOverride": true, "Proxy":
    {"DestinationServiceName": "n", "DestinationServiceID": "i", "LocalServiceAddress": "127.0.0.1",
    "LocalServicePort": 8080, "LocalServiceSocketPath": "/l", "Mode": "transparent", "Config": {"a": 1}, "Upstreams": [
    {"DestinationType": "service", "DestinationNamespace": "ns", "DestinationPartition": "pt", "DestinationPeer": "pe",
    "DestinationName": "db", "Datacenter": "dc2", "LocalBindAddress": "127.0.0.2", "LocalBindPort": 9000,
    "LocalBindSocketPath": "/u", "LocalBindSocketMode": "0600", "Config": {"b": "c"}, "MeshGateway": {"Mode": "local"},
    "IngressHosts": ["h"], "CentrallyConfigured": true}], "MeshGateway": {"Mode": "remote"}, "Expose": {"Checks": true,
    "Paths": [{"ListenerPort": 1, "Path": "/h", "LocalPathPort": 2, "Protocol": "http", "ParsedFromCheck": true}]},
    "TransparentProxy": {"OutboundListenerPort": 15001, "DialedDirectly": true}, "MutualTLSMode": "strict",
    "AccessLogs": {"Enabled": true, "DisableListenerLogs": true, "Type": "file", "Path": "/a", "JSONFormat": "j",
    "TextFormat": "t"}, "EnvoyExtensions": [{"Name": "x", "Required": true, "Arguments": {"c": "d"},
    "ConsulVersion": "1", "EnvoyVersion": "2"}]},
    "Connect": {"Native": true},
    "Locality": {"Region": "r", "Zone": "z"}, "LocallyRegisteredAsSidecar": true, "PeerName": "peer", "CreateIndex": 5,
    "ModifyIndex": 300}
    """#
}
