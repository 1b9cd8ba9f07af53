import Model

/// The controller's record of the cluster IPs that the servers store for each service. They cannot be read back from
/// the servers.
struct VirtualIPLedger {
  private enum Entry: Equatable {
    case confirmed([String])
    /// It is unknown which addresses the service has.
    case inDoubt
  }

  /// A service without an entry has no addresses.
  private var entries: [ServiceName: Entry] = [:]

  mutating func doubt(_ service: ServiceName) { entries[service] = .inDoubt }

  /// - Parameter services: additional services that may have addresses.
  mutating func doubtAll(including services: [ServiceName]) {
    for service in Array(entries.keys) + services { doubt(service) }
  }

  mutating func confirm(_ addresses: [String], of service: ServiceName) {
    entries[service] = addresses.isEmpty ? nil : .confirmed(addresses)
  }

  /// The addresses to write, by service.
  func changes(toReach wanted: [ServiceName: [String]]) -> [ServiceName: [String]] {
    var changes: [ServiceName: [String]] = [:]
    for service in Set(wanted.keys).union(entries.keys) {
      let addresses = wanted[service] ?? []
      if entries[service] != .confirmed(addresses) { changes[service] = addresses }
    }
    return changes
  }
}
