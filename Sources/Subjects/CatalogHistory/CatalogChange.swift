package import Model
import ProconsulAuthorization
import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulStore

/// One change of a local node, instance or check, or of a config entry. Every server derives it while it applies a
/// command.
///
/// It holds the affected row: the new version, or for a deregistration the last version.
package struct CatalogChange: Record {
  package enum Operation: String, Sendable { case register, update, deregister }

  package var index: UInt64 = 0
  package var time = Timestamp()
  /// The raw value of an `Operation`.
  package var operation = ""
  /// The affected node; "" for a config entry.
  package var nodeName = ""
  package var node: Row<Node>?
  package var service: Row<NodeService>?
  package var check: Row<HealthCheck>?
  /// The check's previous status, if its status has changed.
  package var previousStatus: String?
  package var entryKind = ""
  package var entryName = ""
  package var accessorID = ""
  /// The raw value of a `ChangeCause`; "" for a direct write.
  package var cause = ""

  package init() {}

  init(_ operation: Operation, on nodeName: String) {
    self.operation = operation.rawValue
    self.nodeName = nodeName
  }

  var isOfConfigEntry: Bool { !entryKind.isEmpty }

  package static let schema = Schema<CatalogChange>("CatalogChange") {
    $0.field("Index", \.index)
    $0.field("Time", \.time, .omitEmpty)
    $0.field("Operation", \.operation)
    $0.field("NodeName", \.nodeName, .omitEmpty)
    $0.field("Node", \.node, .omitEmpty)
    $0.field("Service", \.service, .omitEmpty)
    $0.field("Check", \.check, .omitEmpty)
    $0.field("PreviousStatus", \.previousStatus, .omitEmpty)
    $0.field("EntryKind", \.entryKind, .omitEmpty)
    $0.field("EntryName", \.entryName, .omitEmpty)
    $0.field("AccessorID", \.accessorID, .omitEmpty)
    $0.field("Cause", \.cause, .omitEmpty)
  }
}

extension CatalogChange: Guarded {
  package func isVisible(to reader: Reader) -> Bool {
    if isOfConfigEntry {
      guard let kind = ConfigEntryKind(rawValue: entryKind) else { return false }
      return kind.readPermission(entryName).map { reader.allows($0) } ?? true
    }
    return reader.allows(.nodeRead(nodeName)) && service?.isVisible(to: reader) != false
      && check?.isVisible(to: reader) != false
  }
}

extension CatalogChange: LoggedChange {
  /// The key of the changes that the timeline keeps: all changes except a check's new output with an unchanged status.
  static let timelineKey = "timeline"

  package var key: String {
    check != nil && operation == Operation.update.rawValue && previousStatus == nil ? "output" : Self.timelineKey
  }

  /// The estimated memory use in bytes: the rows, plus the fields whose length users control.
  package var size: Int {
    var size = MemoryLayout<Self>.size + Self.overhead
    if let node = node?.value { size += MemoryLayout<Node>.size + node.meta.size + node.taggedAddresses.size }
    if let service = service?.value {
      size += MemoryLayout<NodeService>.size + service.meta.size + service.tags.size
      if !service.kind.isEmpty { size += service.proxy.value.messagePack.count * Self.decodedFactor }
    }
    if let check = check?.value {
      size += MemoryLayout<HealthCheck>.size + check.output.utf8.count + check.notes.utf8.count + check.serviceTags.size
    }
    return size
  }

  package var shownSize: Int { size }

  /// The bytes added for allocation headers and names.
  private static let overhead = 256
  /// The ratio of a proxy configuration's size in memory to its encoded size.
  private static let decodedFactor = 2

  package static var hasKeysOfUsers: Bool { false }
  package static let history = StateKey(initially: History<Self>())
  package static let bookmarkWatch = History<Self>.bookmarkWatch()
  package static let frameSchema = HistoryFrame<Self>.describe()

  package static func rules(in settings: Components) -> [RetentionRule] {
    let settings = settings[CatalogHistorySettings.self] ?? CatalogHistorySettings()
    return [settings.feed, settings.timeline]
  }

  package static func observeChanges(in tables: inout Tables) {
    tables.catalogObserver = CatalogObserver { transaction, change in transaction.record(change) }
  }
}

extension [String] {
  fileprivate var size: Int { reduce(0) { $0 + MemoryLayout<String>.size + $1.utf8.count } }
}

extension StringMap {
  fileprivate var size: Int {
    reduce(0) { $0 + 2 * MemoryLayout<String>.size + $1.key.utf8.count + $1.value.utf8.count }
  }
}
