package import Model

/// Why a request about the past has no answer. It is part of the response, since errors lose their kind between agents.
package struct HistoryRefusal: Record, Error {
  package enum Kind: String, Sendable {
    /// The changes since the index are no longer kept, or a value was purged.
    case gone
    /// The keys are not as the request assumes.
    case conflict
    case tooLarge
  }

  private var kindName = ""
  package var text = ""
  /// The oldest index that such a request can name.
  package var oldestIndex: UInt64 = 0

  package init() {}

  init(_ kind: Kind, _ text: String, oldestIndex: UInt64 = 0) {
    kindName = kind.rawValue
    self.text = text
    self.oldestIndex = oldestIndex
  }

  package var kind: Kind { Kind(rawValue: kindName) ?? .conflict }

  static func tooOld(_ index: UInt64, _ log: ChangeLog<some LoggedChange>) -> Self {
    let text = "index \(index) is older than the history, which begins at index \(log.oldestIndex)"
    return Self(.gone, text, oldestIndex: log.oldestIndex)
  }

  static func tooNew(_ index: UInt64, than newest: UInt64) -> Self {
    Self(.conflict, "index \(index) is newer than the servers' state, which is at index \(newest)")
  }

  static func otherHistory(_ id: String, oldestIndex: UInt64) -> Self {
    Self(
      .gone, "the history \(id.goQuoted) has ended: this cluster was restored or rebuilt", oldestIndex: oldestIndex)
  }

  package static let schema = Schema<HistoryRefusal>("HistoryRefusal") {
    $0.field("Kind", \.kindName)
    $0.field("Text", \.text)
    $0.field("OldestIndex", \.oldestIndex)
  }
}
