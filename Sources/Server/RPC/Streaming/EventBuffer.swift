import ProconsulSystem
import NIOCore

/// The changes of one commit, encoded once for all subscribers that may see all of them.
final class PublishedEvent: Sendable {
  let index: UInt64
  let updates: [TopicUpdate]
  let frame: ByteBuffer

  init?(_ index: UInt64, _ updates: [TopicUpdate]) {
    guard let frame = StreamFrames.live(index, updates) else { return nil }
    self.index = index
    self.updates = updates
    self.frame = frame
  }
}

/// The latest events of a topic, for subscribers that resume. A value without clocks or subscribers.
struct EventBuffer: Sendable {
  /// Maximum number of events and bytes.
  private let limit: (count: Int, bytes: Int)
  /// The index before the first stored event.
  private var base: UInt64
  private var events: [PublishedEvent] = []
  private var bytes = 0
  /// The latest index: of an event, or of a commit that did not change the topic.
  private(set) var index: UInt64

  init(at index: UInt64, count: Int = 256, bytes: Int = 1 << 20) {
    limit = (count, bytes)
    base = index
    self.index = index
  }

  mutating func append(_ event: PublishedEvent) {
    events.append(event)
    bytes += event.frame.readableBytes
    index = max(index, event.index)
    while events.count > limit.count || bytes > limit.bytes, let first = events.first {
      base = first.index
      bytes -= first.frame.readableBytes
      events.removeFirst()
      checkInvariant(bytes >= 0 && (bytes == 0 || !events.isEmpty), "bytes counts the buffered events")
    }
  }

  /// Records that nothing has changed up to this index.
  mutating func advance(to index: UInt64) { self.index = max(self.index, index) }

  /// The events after `seen`; nil unless this buffer once held the content at that index, and still has all later
  /// events.
  ///
  /// An event is the difference between two readings of the state, which can be several commits apart. It would not
  /// undo an intermediate state that a subscriber saw at another server.
  func events(after seen: UInt64) -> ArraySlice<PublishedEvent>? {
    if seen == index { return [] }
    if seen == base { return events[...] }
    return events.lastIndex { $0.index == seen }.map { events[($0 + 1)...] }
  }
}
