package import Model

extension NodeService {
  /// The tagged address with a service's virtual IP, which the servers assign.
  package static let virtualAddressTag = "consul-virtual"

  /// Whether the catalog's entry matches the service, ignoring fields that only the catalog or only the agent uses.
  package func agrees(with row: NodeService) -> Bool { comparable == row.comparable }

  private var comparable: NodeService {
    var copy = self
    copy.forgetVirtualAddresses()
    copy.weights = weights?.orDefault ?? Weights()
    copy.locallyRegisteredAsSidecar = false
    copy.peerName = ""
    copy.createIndex = 0
    copy.modifyIndex = 0
    return copy
  }

  /// Removes the virtual IPs, which the servers assign. Terminating gateways have one for each service behind them.
  package mutating func forgetVirtualAddresses() {
    taggedAddresses[Self.virtualAddressTag] = nil
    if kind == ServiceKind.terminatingGateway {
      taggedAddresses = taggedAddresses.filter { !$0.key.hasPrefix(Self.virtualAddressTag) }
    }
  }
}
