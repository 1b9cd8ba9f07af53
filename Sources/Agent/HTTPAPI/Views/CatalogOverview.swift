import Model
import ProconsulBaseSubjects

/// How many checks pass, warn and fail, by node, by service and by the name of the check.
struct CatalogOverview: Record {
  struct Counts: Record {
    var name = ""
    var total = 0
    var passing = 0
    var warning = 0
    var critical = 0

    static let schema = Schema<Counts>("structs.HealthSummary") {
      $0.field("Name", \.name, .omitEmpty)
      $0.field("Total", \.total)
      $0.field("Passing", \.passing)
      $0.field("Warning", \.warning)
      $0.field("Critical", \.critical)
    }

    fileprivate mutating func add(_ check: HealthCheck) {
      total += 1
      switch CheckStatus(rawValue: check.status) {
      case .passing: passing += 1
      case .warning: warning += 1
      default: critical += 1
      }
    }
  }

  var nodes: [Counts] = []
  var services: [Counts] = []
  var checks: [Counts] = []

  init() {}

  init(_ details: [NodeDetails]) {
    let all = details.flatMap(\.checks)
    func counts(by name: (HealthCheck) -> String) -> [Counts] {
      var found: [String: Counts] = [:]
      for check in all { found[name(check.value), default: Counts(name: name(check.value))].add(check.value) }
      return found.values.filter { !$0.name.isEmpty }.sorted { bytewiseLess($0.name, $1.name) }
    }
    nodes = counts { $0.serviceID.isEmpty ? $0.node : "" }
    services = counts(by: \.serviceName)
    checks = counts { $0.name.isEmpty ? $0.checkID : $0.name }
  }

  static let schema = Schema<CatalogOverview>("structs.CatalogSummary") {
    $0.field("Nodes", \.nodes, .nullWhenEmpty)
    $0.field("Services", \.services, .nullWhenEmpty)
    $0.field("Checks", \.checks, .nullWhenEmpty)
  }
}
