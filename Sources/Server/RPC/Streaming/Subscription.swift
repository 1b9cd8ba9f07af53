import NIOCore
import NIOHPACK
import ProconsulACL
import ProconsulAuthorization
import ProconsulGRPC
import ProconsulKernel
import ProconsulServer
import ProconsulStore

/// One subscriber, with its permissions and its unsent events.
///
/// Runs entirely on `loop`, that of its connection.
final class Subscription: GRPCCallHandler, Sendable {
  /// The first events of a subscription.
  enum Start: Sendable {
    case resumed([PublishedEvent])
    /// The complete content.
    case snapshot(UInt64, [TopicUpdate], [ByteBuffer])
  }

  /// The token's permissions when the subscription started.
  struct Permissions: Sendable {
    let reader: Reader
    let audience: StreamAuthorization
  }

  /// Limit of unsent event bytes; beyond it the subscriber has to resubscribe.
  private static let waitingBytesMax = 8 << 20

  static let reset = GRPCStatus(
    .aborted, "the subscription was reset: discard the view and subscribe again")

  /// The state that only the event loop may access.
  private final class Confined {
    var topic: Topic?
    var hasBegun = false
    /// Whether the subscriber already has a view, and so must be told that a snapshot replaces it.
    var hasView = false
    var waiting = CircularBuffer<ByteBuffer>()
    /// Bytes of the events in `waiting`, not counting the initial snapshot.
    var waitingBytes = 0
    var watch: StateWatch?
    var expiry: Scheduled<Void>?
  }

  let loop: any EventLoop
  private let call: GRPCServerCall
  private let publisher: EventPublisher
  private let store: StateStore
  private let permissions: Permissions?
  private let metadata: HPACKHeaders
  private let box: NIOLoopBoundBox<Confined>
  private var confined: Confined { box.value }

  /// - Parameters:
  ///   - permissions: nil without ACLs.
  ///   - metadata: the metadata of the response.
  init(
    _ call: GRPCServerCall, _ publisher: EventPublisher, _ store: StateStore, _ permissions: Permissions?,
    metadata: HPACKHeaders
  ) {
    self.metadata = metadata
    self.call = call
    self.publisher = publisher
    self.store = store
    self.permissions = permissions
    loop = call.loop
    box = .makeBoxSendingValue(Confined(), eventLoop: call.loop)
  }

  /// - Parameters:
  ///   - seen: the last index that the subscriber knows.
  ///   - mayResume: false if the subscriber's view was filtered with different permissions.
  func start(_ subject: TopicSubject, seen: UInt64, mayResume: Bool) {
    confined.hasView = seen > 0
    confined.topic = publisher.subscribe(self, subject, seen: mayResume ? seen : 0)
    watchPermissions()
    if let nanoseconds = permissions?.audience.lifetime() {
      confined.expiry = loop.scheduleTask(in: .nanoseconds(max(nanoseconds, 0))) { [weak self] in
        self?.finish(Self.reset)
      }
    }
  }

  // MARK: Permissions

  /// Ends the subscription when the token's permissions change.
  private func watchPermissions() {
    guard let permissions, call.isOpen else { return }
    while true {
      let state = store.current
      guard !permissions.audience.hasChanged() else { return finish(Self.reset) }
      confined.watch = store.register(state.accessWatch(of: permissions.audience.token), seen: state) { [weak self] _ in
        guard let self else { return }
        loop.execute { self.watchPermissions() }
      }
      if confined.watch != nil { return }
    }
  }

  private func frame(_ event: PublishedEvent) -> ByteBuffer? {
    guard let own = ownVersion(of: event.updates) else { return event.frame }
    return StreamFrames.live(event.index, own.updates, isFiltered: own.isFiltered)
  }

  /// The updates as this subscriber must receive them; nil if it can use the frames that all subscribers share.
  private func ownVersion(of updates: [TopicUpdate]) -> (updates: [TopicUpdate], isFiltered: Bool)? {
    let visible = visible(updates)
    // Anonymous subscribers are not told that results were filtered.
    let isFiltered = visible.count < updates.count && permissions?.reader.isAnonymous == false
    return visible.count == updates.count ? nil : (visible, isFiltered)
  }

  private func visible(_ updates: [TopicUpdate]) -> [TopicUpdate] {
    guard let reader = permissions?.reader, !reader.isUnlimited else { return updates }
    return updates.filter { $0.isVisible(to: reader) }
  }

  // MARK: Events

  func begin(_ start: Start) {
    loop.assertInEventLoop()
    guard call.isOpen, !confined.hasBegun else { return }
    // The content was read after the permissions, which may have changed in between.
    if permissions?.audience.hasChanged() == true { return finish(Self.reset) }
    confined.hasBegun = true
    call.sendHead(metadata)
    switch start {
    case .resumed(let events): for event in events { if let frame = frame(event) { send(frame) } }
    case .snapshot(let index, let updates, let frames):
      if confined.hasView { send(StreamFrames.newSnapshot) }
      let own = ownVersion(of: updates).map { StreamFrames.snapshot(index, $0.updates, isFiltered: $0.isFiltered) }
      for frame in own ?? frames { send(frame) }
    }
  }

  func publish(_ event: PublishedEvent) {
    loop.assertInEventLoop()
    guard call.isOpen, confined.hasBegun else { return }
    if permissions?.audience.hasChanged() == true { return finish(Self.reset) }
    guard let frame = frame(event) else { return }
    if send(frame) { return }
    confined.waitingBytes += frame.readableBytes
    if confined.waitingBytes > Self.waitingBytesMax { finish(Self.reset) }
  }

  func sendReset() {
    loop.assertInEventLoop()
    finish(Self.reset)
  }

  /// Sends a frame or queues it. Returns whether it was sent.
  @discardableResult
  private func send(_ frame: ByteBuffer) -> Bool {
    guard confined.waiting.isEmpty, call.isWritable else {
      confined.waiting.append(frame)
      return false
    }
    call.send(frame)
    return true
  }

  func becameWritable() {
    while call.isWritable, let frame = confined.waiting.popFirst() { call.send(frame) }
    if confined.waiting.isEmpty { confined.waitingBytes = 0 }
  }

  // MARK: End

  private func finish(_ status: GRPCStatus) {
    call.finish(status)
    ended()
  }

  func received(_ message: ByteBuffer) {}

  func ended() {
    confined.waiting = CircularBuffer()
    confined.expiry?.cancel()
    if let watch = confined.watch { store.cancel(watch) }
    confined.watch = nil
    let topic = confined.topic
    self.confined.topic = nil
    guard let topic else { return }
    publisher.unsubscribe(self, topic)
  }
}
