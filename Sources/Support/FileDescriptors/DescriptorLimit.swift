import ProconsulSystem

/// The number of file descriptors a process may have open: `RLIMIT_NOFILE` (getrlimit(2)).
package struct DescriptorLimit: Sendable, Equatable {
  /// The limit in force.
  package var soft: UInt64
  /// The highest soft limit the process may set.
  package var hard: UInt64

  /// More than any agent needs. Containers may have a hard limit of a billion, and some programs close, or allocate memory for,
  /// every possible descriptor.
  static let useful: UInt64 = 1 << 20

  /// The limit an agent sets for itself when started with this one.
  var raised: DescriptorLimit { DescriptorLimit(soft: max(soft, min(hard, Self.useful)), hard: hard) }

  /// The limit of this process.
  package static var current: DescriptorLimit? {
    ResourceLimit.descriptors.current.map { DescriptorLimit(soft: $0.soft, hard: $0.hard) }
  }

  /// - Returns: whether the process now has this limit.
  func apply() -> Bool {
    ResourceLimit.descriptors.set(soft: soft, hard: hard)
  }

  /// Descriptors an agent needs besides the connections of one client.
  private static let ownDescriptors: UInt64 = 20

  /// Consul's warning for a limit too low for even one client to open all the connections it is allowed.
  package func warning(connectionsPerClient: Int) -> String? {
    guard connectionsPerClient > 0 else { return nil }
    let needed = UInt64(connectionsPerClient).addingReportingOverflow(Self.ownDescriptors).partialValue
    guard soft < needed else { return nil }
    return "system allows a max of \(soft) file descriptors, but limits.http_max_conns_per_client: "
      + "\(connectionsPerClient) needs at least \(needed)"
  }
}
