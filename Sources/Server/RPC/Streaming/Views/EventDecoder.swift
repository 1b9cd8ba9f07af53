import NIOCore
import Synchronization

/// Decodes the events of streams, and remembers the latest ones.
///
/// An agent has a stream for each token that watches a service, so a change arrives many times with the same bytes. The
/// views of those streams then share the event's rows, and the responses that are encoded from those rows.
package final class EventDecoder: Sendable {
  private final class DecodedEvent: Sendable {
    let message: ByteBuffer
    let event: StreamEvent

    init(_ message: ByteBuffer) throws {
      event = try StreamEvent(message)
      // Copy the bytes, because a slice would retain the connection's whole buffer.
      self.message = message.withUnsafeReadableBytes { ByteBuffer(bytes: $0) }
    }
  }

  private static let slotCount = 16
  private static let rememberedBytesMax = 16 << 10

  /// The latest events. An event's slot is derived from its length.
  private let slots = Mutex([DecodedEvent?](repeating: nil, count: slotCount))

  package init() {}

  func decode(_ message: ByteBuffer) throws -> StreamEvent {
    guard message.readableBytes <= Self.rememberedBytesMax else { return try StreamEvent(message) }
    let place = message.readableBytes % Self.slotCount
    if let known = slots.withLock({ $0[place] }), known.message == message { return known.event }
    let decoded = try DecodedEvent(message)
    slots.withLock { $0[place] = decoded }
    return decoded.event
  }
}
