import ProconsulACL
import ProconsulBaseSubjects
import ProconsulCA
import ProconsulComparison
import ProconsulEnrollment
import ProconsulFederation
package import ProconsulKernel
import ProconsulOperator
import ProconsulPeering
package import ProconsulSubjectAPI

/// What a datacenter stores and serves.
package enum Subjects {
  /// In the order of their records in a snapshot, which is Consul's: a record may refer to those before it.
  package static let all: [any Subject.Type] = [
    VirtualIPSubject.self,
    CatalogSubject.self,
    CatalogHistorySubject.self,
    CoordinateSubject.self,
    SessionSubject.self,
    ACLSubject.self,
    KVSubject.self,
    KeyHistorySubject.self,
    TransactionSubject.self,
    PreparedQuerySubject.self,
    OperatorSubject.self,
    CASubject.self,
    ConfigEntrySubject.self,
    ConfigHistorySubject.self,
    FederationSubject.self,
    SystemMetadataSubject.self,
    PeeringSubject.self,
    ResourceSubject.self,
    ComparisonSubject.self, TenancySubject.self, ThrottleSubject.self, UsageSubject.self, EnrollmentSubject.self,
  ]

  package static let commands = CommandTable(all.flatMap { $0.commands })
  package static let snapshotFormat = SnapshotFormat(all.flatMap { $0.snapshotSections })
  package static let endpoints = all.flatMap { $0.endpoints }
  package static let settings = all.compactMap { $0.settings }
  package static let snapshotAttachment: SnapshotAttachment? = {
    let attachments = all.compactMap { $0.snapshotAttachment }
    precondition(attachments.count <= 1, "InstallSnapshot has room for one attachment (wire/snapshot.md)")
    return attachments.first
  }()

  /// What a server must support to restore a snapshot record of this type; nil if all servers do.
  package static func feature(ofRecord type: UInt8) -> LogFeature? {
    if type == SnapshotRecord.chunking { return nil }
    guard let section = snapshotFormat[type] else { return commands.feature(ofType: type) }
    return section.feature
  }
}
