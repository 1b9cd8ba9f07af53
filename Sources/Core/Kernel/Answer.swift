import Model

/// The result of a read, with its query metadata.
///
/// The reply is stored once, behind a reference. So all answers have the same layout, and generic code passes them on without
/// copying the reply or looking up type metadata.
package struct Answer<Reply: Sendable>: Sendable {
  private var box: ReplyBox
  /// Never 0.
  package var index: UInt64
  /// See `ReadPosition`; 0 unless the query had a `heldAccessIndex`.
  package var accessIndex: UInt64 = 0
  /// Milliseconds since the responding server's last contact with the leader; 0 on the leader.
  package var lastContactMilliseconds: UInt64 = 0
  package var knownLeader = true
  /// Whether ACLs removed something from the result.
  package var isFiltered = false
  /// Whether the result comes from an event stream instead of a blocking query.
  package var isStreamed = false
  /// The seconds since a server last confirmed this result. Set only for a last good answer, which is served while no
  /// server is reachable.
  package var lastGoodAge: UInt64?
  /// The seconds for which the result may have been out of date. Set only on a cache hit.
  package var cacheAge: UInt64?

  @inline(__always)
  package init(value: Reply, index: UInt64) { self.init(box: TypedReplyBox(value), index: index) }

  @inline(__always)
  private init(box: ReplyBox, index: UInt64) {
    self.box = box
    self.index = index
  }

  package var value: Reply {
    @inline(__always) get { box.reply() }
    set { box = TypedReplyBox(newValue) }
  }

  @inline(__always)
  package var untyped: UntypedAnswer { with(box: box) }

  /// The reverse of `untyped`; nil if the reply has another type.
  @inline(__always)
  package func typed<Other>(as type: Other.Type) -> Answer<Other>? { box.holds(type) ? with(box: box) : nil }

  /// Another value with the same metadata.
  @inline(__always)
  package func with<Other>(_ value: Other) -> Answer<Other> { with(box: TypedReplyBox(value)) }

  @inline(__always)
  private func with<Other>(box: ReplyBox) -> Answer<Other> {
    var other = Answer<Other>(box: box, index: index)
    other.accessIndex = accessIndex
    other.lastContactMilliseconds = lastContactMilliseconds
    other.knownLeader = knownLeader
    other.isFiltered = isFiltered
    other.isStreamed = isStreamed
    other.lastGoodAge = lastGoodAge
    other.cacheAge = cacheAge
    return other
  }

  /// Whether the time since the responding server's last contact with the leader exceeds `limit`.
  package func isOlder(than limit: GoDuration) -> Bool {
    let (nanoseconds, overflow) = lastContactMilliseconds.multipliedReportingOverflow(by: 1_000_000)
    return overflow || nanoseconds > UInt64(clamping: limit.nanoseconds)
  }
}

/// Holds a reply of any type.
///
/// Unchecked: its only subclass is immutable. A protocol would add a word and 6 instructions to each answer.
class ReplyBox: @unchecked Sendable {
  func holds<Value>(_ type: Value.Type) -> Bool { preconditionFailure("not overridden") }
  /// `Value` is the type of the reply, or an existential for it.
  func reply<Value>() -> Value { preconditionFailure("not overridden") }
}

/// Unchecked: see `ReplyBox`.
final class TypedReplyBox<Reply: Sendable>: ReplyBox, @unchecked Sendable {
  private let stored: Reply

  init(_ reply: Reply) { stored = reply }

  override func holds<Value>(_ type: Value.Type) -> Bool { type == Reply.self || stored is Value }

  override func reply<Value>() -> Value { Value.self == Reply.self ? unsafeBitCast(stored, to: Value.self) : cast() }

  @inline(never)
  private func cast<Value>() -> Value {
    guard let value = stored as? Value else { preconditionFailure("a result of another query") }
    return value
  }
}
