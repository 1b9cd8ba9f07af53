/// The result of one check of `operator diagnose`, `catalog doctor`, `operator preflight` or `troubleshoot proxy`.
package struct Finding: Record {
  /// From best to worst.
  package enum Status: String, FieldChoice {
    case passing
    /// It could not be examined, so it may hide a problem.
    case unknown
    case warning, critical
  }

  /// What was examined: `leader`, `disk`, …
  package var check = ""
  package var status = Status.unknown
  package var text = ""
  package var remedy = ""
  /// The nodes whose failure explains the whole finding, and whose return would end it.
  package var downNodes: [String] = []
  /// The members, services or records that it applies to, unless the text names them.
  package var items: [String] = []

  package init() {}

  package init(
    _ check: String, _ status: Status, _ text: String, remedy: String = "", downNodes: [String] = [],
    items: [String] = []
  ) {
    self.check = check
    self.status = status
    self.text = text
    self.remedy = remedy
    self.downNodes = downNodes
    self.items = items
  }

  /// The first ten names, and how many follow.
  package static func list(_ names: [String]) -> String {
    names.prefix(10).joined(separator: ", ") + (names.count > 10 ? " and \(names.count - 10) more" : "")
  }

  package static let schema = Schema<Finding>("Finding") {
    $0.field("Check", \.check)
    $0.field("Status", \.status)
    $0.field("Finding", \.text)
    $0.field("Remedy", \.remedy, .omitEmpty)
    $0.field("DownNodes", \.downNodes, .omitEmpty)
    $0.field("Items", \.items, [.omitEmpty, .omitEmptyOnWire])
  }
}
