package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore
import ProconsulSubjectAPI

/// Virtual IPs, by which transparent proxies tell services apart.
package enum VirtualIPSubject: Subject {
  package static let commands: [any LogCommand.Type] = [ServiceVirtualIP.self]
  package static let queries: [any ReadQuery.Type] = [VirtualIPForService.self]
  package static let writes: [any WriteRequest.Type] = [ManualVirtualIPAssignment.self]

  package static let snapshotSections = [
    SnapshotSection(
      SnapshotRecord.virtualIP, of: ServiceVirtualIP.self, feature: .virtualIPs, indexes: [IndexName.virtualIPs]
    ) { tables, writer in
      try writer.add(rows: tables.virtualIPs.rows.values)
    } restore: { row, transaction in
      transaction.restore(row)
    }
    .withFeatures(ofRecord: \ServiceVirtualIP.restoredFeatures) {
      Set($0.virtualIPs.rows.values.lazy.flatMap(\.value.restoredFeatures))
    }
    .renewable,
    SnapshotSection(SnapshotRecord.freeVirtualIP, of: FreeVirtualIP.self, feature: .virtualIPs) { tables, writer in
      try writer.add(rows: tables.freeVirtualIPs.rows.values)
    } restore: { row, transaction in
      transaction.restore(row)
    }.renewable,
  ]

  package static func vacate(_ transaction: inout StateTransaction, limit: inout Int) {
    transaction.removeVirtualIPs(limit: &limit)
  }

  package static func addLeaderTasks(to leader: inout LeaderContext) {
    guard let ranges = leader.components[VirtualIPRanges.self], ranges != VirtualIPRanges() else { return }
    leader.add(InitialRecords(leader) { ranges.commands(toUpdate: $0) })
  }
}

/// As a command, it sets the manual virtual IPs of a service.
extension ServiceVirtualIP: RecordCommand {
  package static let commandType = CommandType(43, feature: .manualVirtualIPs)

  package func apply(to transaction: inout StateTransaction) -> CommandResult {
    .value(transaction.setManualAddresses(self))
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    // It may take addresses from any other service.
    [RequiredPermission(.meshWrite)]
  }
}

extension ServiceVirtualIP {
  /// What a server must support to restore this row.
  var restoredFeatures: [LogFeature] {
    (portName.isEmpty ? [] : [.meshPorts]) + (ipv4.isEmpty && ipv6.isEmpty ? [] : [.virtualIPRanges])
  }
}

extension LogFeature {
  /// Consul reads the ranges from the options of each server.
  static let virtualIPRanges = LogFeature(name: "a range of virtual IPs", consul: nil)
  static let virtualIPs = LogFeature(name: "a virtual IP", consul: ReleaseNumber(1, 11))
  static let manualVirtualIPs = LogFeature(name: "a manual virtual IP", consul: ReleaseNumber(1, 16))
}

extension SnapshotRecord {
  static let virtualIP: UInt8 = 32
  static let freeVirtualIP: UInt8 = 33
}
