import Model

/// What an agent gets that asked for its first certificate (wire/rpc.md, section 2.4).
package struct AutoEncryptReply: Record {
  package var connectCARoots = IndexedCARoots()
  /// PEM; the authorities that the servers' own certificates are from.
  package var manualCARoots: [String] = []
  package var issuedCert = IssuedCertificate()
  /// Always empty here: the key of gossip has to be known for joining.
  package var gossipKey = ""
  /// Whether certificates of servers have to name one.
  package var verifyServerHostname = false

  package init() {}

  package static let schema = Schema<AutoEncryptReply>("structs.SignedResponse") {
    $0.field("ConnectCARoots", \.connectCARoots)
    $0.field("ManualCARoots", \.manualCARoots)
    $0.field("IssuedCert", \.issuedCert)
    $0.field("GossipKey", \.gossipKey)
    $0.field("VerifyServerHostname", \.verifyServerHostname)
  }
}
