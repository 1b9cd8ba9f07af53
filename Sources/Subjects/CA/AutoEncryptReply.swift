package import Model
import ProconsulKernel

/// The response to an agent's request for its first certificate (wire/rpc.md, section 2.4).
package struct AutoEncryptReply: Record {
  package var connectCARoots = IndexedCARoots()
  /// The CAs of the servers' own certificates, in PEM.
  package var manualCARoots: [String] = []
  package var issuedCert = IssuedCertificate()
  /// Always empty: an agent needs the gossip key before it can join.
  package var gossipKey = ""
  /// Whether server certificates must contain a server's name.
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
