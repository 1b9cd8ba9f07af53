package import Model
import ProconsulCA
import ProconsulCertificates

/// The roots that sign the certificates of a peer's services and servers.
package struct TrustBundle: Record, ProtobufMessage {
  package var trustDomain = ""
  package var peerName = ""
  package var partition = ""
  package var roots: [String] = []
  package var exportedPartition = ""
  package var createIndex: UInt64 = 0
  package var modifyIndex: UInt64 = 0
  private var unknownFields: [UInt8] = []

  package init() {}

  package static let schema = Schema<TrustBundle>("pbpeering.PeeringTrustBundle") {
    $0.field("TrustDomain", \.trustDomain, number: 1)
    $0.field("PeerName", \.peerName, number: 2)
    $0.field("Partition", \.partition, .omitEmpty, number: 3)
    $0.field("RootPEMs", \.roots, number: 4)
    $0.field("ExportedPartition", \.exportedPartition, .omitEmpty, number: 5)
    $0.field("CreateIndex", \.createIndex, number: 6)
    $0.field("ModifyIndex", \.modifyIndex, number: 7)
    $0.message.keepUnknownFields(in: \.unknownFields)
  }
  package static let layout = schema.message

  /// The bundle that this cluster gives to its peers.
  init(_ own: CARoots, exporting scope: Scope = .default) {
    exportedPartition = scope.partitionOrEmpty
    trustDomain = own.trustDomain
    roots = own.roots.map { $0.value.rootCert.hasSuffix("\n") ? $0.value.rootCert : $0.value.rootCert + "\n" }
  }

  /// Why these are not root certificates; nil if they are.
  static func problem(roots: [String]) -> String? {
    if roots.reduce(0, { $0 + $1.utf8.count }) > PeeringLimits.rootBytes {
      return "the roots are larger than \(PeeringLimits.rootBytes) bytes"
    }
    for root in roots {
      do throws(CertificatesError) {
        if try SignedCertificate.chain(pem: root).isEmpty { return "a root is empty" }
      } catch {
        return "a root is not a certificate: \(error)"
      }
    }
    return nil
  }
}
