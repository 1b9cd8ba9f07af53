import Model
import NIOCore
import ProconsulGRPC
import Synchronization

/// A `PeerLink` as the peering loop sees it: received messages wait here until they are taken, and both directions are bounded.
final class PeerConnection: Sendable {
  /// Reading pauses while more than this waits. Each message counts with its bookkeeping.
  private static let inboxBytes = 1 << 20
  private static let messageOverhead = 256
  /// Exports pause while more than this has not left the process.
  private static let unsentBytes = 256 << 10
  /// Acknowledgements cannot pause. With more than this unsent, the peer does not read.
  private static let unsentBytesMax = 32 << 20

  private struct Inbox {
    var link: (any PeerLink)?
    var messages: ArraySlice<[UInt8]> = []
    var bytes = 0
    var isPaused = false
    var end: GRPCStatus?
    var isSignalled = false
    var isClosed = false
  }

  /// The state that only the event loop may access.
  private final class Confined {
    var unsent = 0
    var onChange: (() -> Void)?
  }

  private let loop: any EventLoop
  private let inbox = Mutex(Inbox())
  private let box: NIOLoopBoundBox<Confined>
  private var confined: Confined { box.value }

  init(on loop: any EventLoop) {
    self.loop = loop
    box = .makeBoxSendingValue(Confined(), eventLoop: loop)
  }

  /// May be called from any thread.
  func attach(_ link: any PeerLink) {
    let isClosed = inbox.withLock { inbox in
      if !inbox.isClosed { inbox.link = link }
      return inbox.isClosed
    }
    if isClosed { link.close(GRPCStatus(.cancelled)) }
  }

  /// May be called from any thread.
  func receive(_ event: PeerEvent) {
    let signals = inbox.withLock { inbox in
      if inbox.isClosed { return false }
      switch event {
      case .closed(let status): inbox.end = inbox.end ?? status
      case .message(let message):
        inbox.messages.append(message)
        inbox.bytes += message.count + Self.messageOverhead
      }
      defer { inbox.isSignalled = true }
      return !inbox.isSignalled
    }
    updateReading()
    guard signals else { return }
    loop.execute { [self] in
      inbox.withLock { $0.isSignalled = false }
      confined.onChange?()
    }
  }

  /// The next message, or after the last one the end of the stream; nil if nothing waits.
  func take() -> PeerEvent? {
    defer { updateReading() }
    return inbox.withLock { inbox in
      guard let message = inbox.messages.popFirst() else { return inbox.end.map { .closed($0) } }
      inbox.bytes -= message.count + Self.messageOverhead
      if inbox.messages.isEmpty { inbox.messages = [] }
      return .message(message)
    }
  }

  /// Links apply the change later on their own loop, in the order of these calls.
  private func updateReading() {
    inbox.withLock { inbox in
      guard inbox.isPaused != (inbox.bytes > Self.inboxBytes) else { return }
      inbox.isPaused.toggle()
      inbox.link?.setReading(!inbox.isPaused)
    }
  }

  /// Called when a message has arrived, the peer has closed the stream, or more can be sent.
  var onChange: (() -> Void)? {
    get { confined.onChange }
    set { confined.onChange = newValue }
  }

  var canSend: Bool { confined.unsent < Self.unsentBytes }
  var isClogged: Bool { confined.unsent > Self.unsentBytesMax }

  func send(_ message: PeerMessage) {
    guard let link = inbox.withLock({ $0.link }) else { return }
    let bytes = message.protobuf()
    let size = bytes.count + Self.messageOverhead
    confined.unsent += size
    link.send(bytes) { [self] in
      loop.execute { [self] in
        let couldSend = canSend
        confined.unsent -= size
        if canSend, !couldSend { confined.onChange?() }
      }
    }
  }

  func close(_ status: GRPCStatus) {
    confined.onChange = nil
    let link = inbox.withLock { inbox in
      defer { inbox = Inbox(isClosed: true) }
      return inbox.link
    }
    link?.close(status)
  }
}
