package import Model

/// A time during which calls to a service may go unreported.
package struct AuditBlindSpot: Record {
  package enum Cause: String, FieldChoice {
    /// A connection keeps the filters of the listener that accepted it until Envoy's drain time ends.
    case openConnections = "open-connections"
    /// The bootstrap configuration of consul-dataplane has no cluster for the reports.
    case agentlessEnvoy = "agentless-envoy"
    case tooManySources = "too-many-sources"
  }

  private var name = ""
  private var scopeName = ""
  package var cause = Cause.openConnections
  package var until = Timestamp()

  package init() {}

  package init(_ cause: Cause, of destination: ServiceName, now: Timestamp) {
    self.cause = cause
    name = destination.name
    scopeName = destination.scope.isDefault ? "" : destination.scope.description
    // Envoy's --drain-time-s defaults to ten minutes. Callers get one more minute to reconnect.
    until = now.adding(cause == .tooManySources ? .hours(24) : .minutes(11))
  }

  package var destination: ServiceName {
    ServiceName(name, in: scopeName.isEmpty ? .default : Scope(described: scopeName))
  }

  /// One sentence for each cause that still applies.
  package static func caveats(_ all: [AuditBlindSpot], now: Timestamp) -> [String] {
    Dictionary(grouping: all.filter { $0.until > now }, by: \.cause).map { cause, spots in
      let names = Set(spots.map(\.destination.label)).sorted()
      let services = names.prefix(5).joined(separator: ", ") + (names.count > 5 ? " and \(names.count - 5) more" : "")
      let end = Timestamp(seconds: spots.map(\.until.seconds).max() ?? 0)
      return switch cause {
      case .openConnections:
        "Envoy audits a connection by the intentions that were in force when it was opened, "
          + "so calls to \(services) may be missing until \(end)"
      case .agentlessEnvoy: "An Envoy under consul-dataplane reports nothing, so calls to \(services) may be missing"
      case .tooManySources: "More services have called \(services) than the list can hold, so some callers are missing"
      }
    }.sorted()
  }

  package static let schema = Schema<AuditBlindSpot>("AuditBlindSpot") {
    $0.field("Name", \.name)
    $0.field("Scope", \.scopeName)
    $0.field("Cause", \.cause)
    $0.field("Until", \.until)
  }
}
