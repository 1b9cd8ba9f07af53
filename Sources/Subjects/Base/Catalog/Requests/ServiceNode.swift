package import Model

/// An instance of a service as the catalog shows it: node and service in one flat object.
package struct ServiceNode: Record {
  private var node = Node()
  private var service = NodeService()

  package init() { service.weights = Weights() }

  package init(_ instance: ServiceInstance) {
    self.init(instance.node.value, instance.service.value)
  }

  package init(_ node: Node, _ service: NodeService) {
    self.node = node
    self.service = service
    self.service.weights = service.weights ?? Weights()
    self.service.meta = service.meta.present
  }

  /// Splits it into a node and a service, with the fields that this form has.
  var instance: ServiceInstance { ServiceInstance(node: Row(node), service: Row(service), checks: []) }

  package static let schema = Schema<ServiceNode>("structs.ServiceNode") {
    $0.field("ID", \.node.id)
    $0.field("Node", \.node.node)
    $0.field("Address", \.node.address)
    $0.field("Datacenter", \.node.datacenter)
    $0.field("TaggedAddresses", \.node.taggedAddresses)
    $0.field("NodeMeta", \.node.meta)
    $0.field("ServiceKind", \.service.kind)
    $0.field("ServiceID", \.service.id)
    $0.field("ServiceName", \.service.service)
    $0.field("ServiceTags", \.service.tags, .neverNil)
    $0.field("ServiceAddress", \.service.address)
    $0.field("ServiceTaggedAddresses", \.service.taggedAddresses, .omitEmpty)
    $0.field("ServiceWeights", \.service.weights)
    $0.field("ServiceMeta", \.service.meta)
    $0.field("ServicePort", \.service.port)
    $0.field("ServiceSocketPath", \.service.socketPath)
    $0.field("ServiceEnableTagOverride", \.service.enableTagOverride)
    $0.field("ServiceProxy", \.service.proxy)
    $0.field("ServiceConnect", \.service.connect)
    $0.field("ServiceLocality", \.service.locality, .notSelectable)
    $0.field("PeerName", \.service.peerName, .omitEmpty)
    $0.scope(\.service.scope)
    $0.field("CreateIndex", \.service.createIndex)
    $0.field("ModifyIndex", \.service.modifyIndex)
    $0.embed(\.service, prefix: "Service", except: ["LocallyRegisteredAsSidecar"])
  }
}
