/// Where a message goes. Through mesh gateways only the name counts, and the addresses of two datacenters may be the same.
struct GossipRecipient: Sendable {
  /// "" if it is not known.
  var name = ""
  var address: NodeAddress
}

extension Node {
  var recipient: GossipRecipient { GossipRecipient(name: name, address: address) }
}
