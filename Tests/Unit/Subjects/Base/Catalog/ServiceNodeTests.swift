import Model
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore
@testable import ProconsulTestSupport

/// Node and service in one flat object: `/v1/catalog/service/`, and what agents ask servers for it.
@Suite struct ServiceNodeTests {
  private static let node = #"""
    {"ID": "i", "Node": "n1", "Address": "192.0.2.9", "Datacenter": "dc1", "TaggedAddresses": {"lan": "192.0.2.9"},
    "Meta": {"m": "1"}, "Locality": {"Region": "q"}, "CreateIndex": 1, "ModifyIndex": 2}
    """#
  private static let service = #"""
    {"Kind": "connect-proxy", "ID": "p1", "Service": "proxy", "Tags": ["a", "b"], "Address": "192.0.2.1",
    "TaggedAddresses": {"wan": {"Address": "192.0.2.2", "Port": 2}}, "Meta": {"k": "v"}, "Port": 80, "SocketPath": "/s",
    "Weights": {"Passing": 3, "Warning": 2}, "EnableTagOverride": true, "Proxy": {"Mode": "transparent"},
    "Connect": {"Native": true}, "Locality": {"Region": "r", "Zone": "z"}, "LocallyRegisteredAsSidecar": true,
    "PeerName": "peer", "CreateIndex": 5, "ModifyIndex": 300}
    """#

  @Test("the catalog shows where the node is and all of the service")
  func shown() throws {
    let row = try ServiceNode(Node(json: Self.node.utf8), NodeService(json: Self.service.utf8))
    let text = #"""
      {"ID":"i","Node":"n1","Address":"192.0.2.9","Datacenter":"dc1","TaggedAddresses":{"lan":"192.0.2.9"},\#
      "NodeMeta":{"m":"1"},"ServiceKind":"connect-proxy","ServiceID":"p1","ServiceName":"proxy","ServiceTags":["a","b"],\#
      "ServiceAddress":"192.0.2.1","ServiceTaggedAddresses":{"wan":{"Address":"192.0.2.2","Port":2}},\#
      "ServiceWeights":{"Passing":3,"Warning":2},"ServiceMeta":{"k":"v"},"ServicePort":80,"ServiceSocketPath":"/s",\#
      "ServiceEnableTagOverride":true,"ServiceProxy":{"Mode":"transparent","MeshGateway":{},"Expose":{}},\#
      "ServiceConnect":{"Native":true},"ServiceLocality":{"Region":"r","Zone":"z"},"PeerName":"peer","CreateIndex":5,\#
      "ModifyIndex":300}
      """#
    #expect(row.json == text)
  }

  @Test("what nobody has set is shown, too, with the weights that are in effect")
  func bare() throws {
    let row = ServiceNode(Node(), NodeService())
    let text = #"""
      {"ID":"","Node":"","Address":"","Datacenter":"","TaggedAddresses":null,"NodeMeta":null,"ServiceKind":"",\#
      "ServiceID":"","ServiceName":"","ServiceTags":[],"ServiceAddress":"","ServiceWeights":{"Passing":1,"Warning":1},\#
      "ServiceMeta":{},"ServicePort":0,"ServiceSocketPath":"","ServiceEnableTagOverride":false,\#
      "ServiceProxy":{"Mode":"","MeshGateway":{},"Expose":{}},"ServiceConnect":{},"ServiceLocality":null,\#
      "CreateIndex":0,"ModifyIndex":0}
      """#
    #expect(row.json == text)
    let wire = #"""
      {"Address":"","CreateIndex":0,"Datacenter":"","ID":"","ModifyIndex":0,"Node":"","NodeMeta":null,"PeerName":"",\#
      "ServiceAddress":"","ServiceConnect":{"Native":false,"PeerMeta":null,"SidecarService":null},\#
      "ServiceEnableTagOverride":false,"ServiceID":"","ServiceKind":"","ServiceLocality":null,"ServiceMeta":{},\#
      "ServiceName":"","ServicePort":0,"ServiceProxy":{"AccessLogs":{"DisableListenerLogs":false,"Enabled":false,\#
      "JSONFormat":"","Path":"","TextFormat":"","Type":""},"Config":null,"DestinationServiceID":"",\#
      "DestinationServiceName":"","EnvoyExtensions":null,"Expose":{"Checks":false,"Paths":null},\#
      "LocalServiceAddress":"","LocalServicePort":0,"LocalServiceSocketPath":"","MeshGateway":{"Mode":""},"Mode":"",\#
      "MutualTLSMode":"","TransparentProxy":{"DialedDirectly":false,"OutboundListenerPort":0},"Upstreams":null},\#
      "ServiceSocketPath":"","ServiceTaggedAddresses":null,"ServiceTags":[],"ServiceWeights":{"Passing":1,"Warning":1},\#
      "TaggedAddresses":null}
      """#
    #expect(try Dynamic(messagePack: row.messagePack).json == wire)
  }

  @Test("node and service come apart again")
  func apart() throws {
    var node = try Node(json: Self.node.utf8)
    var service = try NodeService(json: Self.service.utf8)
    let instance = try ServiceNode(messagePack: ServiceNode(node, service).messagePack).instance
    // The flat form has neither.
    node.locality = nil
    (node.createIndex, node.modifyIndex) = (0, 0)
    service.locallyRegisteredAsSidecar = false
    #expect(instance.node.value == node)
    #expect(instance.service.value == service)
  }
}
