import NIOCore
import ProconsulStore
import Synchronization

/// A part of the catalog with subscribers. Reads the state once per relevant commit, for all subscribers, and publishes the
/// difference.
///
/// Runs entirely on `loop`.
final class Topic: Sendable {
  /// The subscribers on one event loop, which are notified together.
  private final class SubscriberGroup {
    let loop: any EventLoop
    var subscribers: [ObjectIdentifier: Subscription] = [:]
    init(_ loop: any EventLoop) { self.loop = loop }
  }

  /// The state that only the event loop may access.
  private final class Confined {
    var content = TopicContent.names([])
    var buffer = EventBuffer(at: 0)
    var watch: StateWatch?
    var isLoaded = false
    /// The last version of the state that was read.
    var seenVersion: (generation: UInt64, index: UInt64)?
    var isOver = false
    var groups: [ObjectIdentifier: SubscriberGroup] = [:]
    /// The encoded snapshot for new subscribers, until the content changes.
    var ready: (updates: [TopicUpdate], frames: [ByteBuffer])?
  }

  let subject: TopicSubject
  let loop: any EventLoop
  private let store: StateStore
  private let box: NIOLoopBoundBox<Confined>
  private var confined: Confined { box.value }

  init(_ subject: TopicSubject, _ store: StateStore, on loop: any EventLoop) {
    self.subject = subject
    self.store = store
    self.loop = loop
    box = .makeBoxSendingValue(Confined(), eventLoop: loop)
  }

  // MARK: Subscribers

  /// - Parameter seen: the last index that the subscriber knows; 0 for none.
  func add(_ subscriber: Subscription, seen: UInt64) {
    loop.assertInEventLoop()
    guard !confined.isOver else { return }
    refresh()
    let id = ObjectIdentifier(subscriber.loop)
    let group = confined.groups[id] ?? SubscriberGroup(subscriber.loop)
    confined.groups[id] = group
    group.subscribers[ObjectIdentifier(subscriber)] = subscriber
    let start: Subscription.Start
    if seen > 0, let events = confined.buffer.events(after: seen) {
      start = .resumed(Array(events))
    } else {
      let ready = snapshot()
      start = .snapshot(confined.buffer.index, ready.updates, ready.frames)
    }
    subscriber.loop.execute { subscriber.begin(start) }
  }

  func remove(_ subscriber: Subscription) {
    loop.assertInEventLoop()
    let id = ObjectIdentifier(subscriber.loop)
    confined.groups[id]?.subscribers[ObjectIdentifier(subscriber)] = nil
    if confined.groups[id]?.subscribers.isEmpty == true { confined.groups[id] = nil }
  }

  private func snapshot() -> (updates: [TopicUpdate], frames: [ByteBuffer]) {
    if let ready = confined.ready { return ready }
    let updates = confined.content.updates
    let new = (updates, StreamFrames.snapshot(confined.buffer.index, updates))
    confined.ready = new
    return new
  }

  /// Stops watching the state.
  func end() {
    loop.assertInEventLoop()
    confined.isOver = true
    if let watch = confined.watch { store.cancel(watch) }
    confined.watch = nil
  }

  // MARK: The state

  /// Updates the topic to the current state and watches for the next change.
  private func refresh() {
    while !confined.isOver {
      let state = store.current
      let version = (state.generation, state.appliedIndex)
      if confined.watch != nil, let seenVersion = confined.seenVersion, seenVersion == version { return }
      confined.seenVersion = version
      var result = subject.content(state)
      result.index = max(result.index, state.restoredAt)
      take(result)
      // A watch that has fired or is pending: later changes arrive through `changed`.
      if confined.watch != nil { return }
      confined.watch = store.register(result.watch, seen: state) { [weak self] isRestored in
        guard let self else { return }
        loop.execute { self.changed(isRestored: isRestored) }
      }
      if confined.watch != nil { return }
    }
  }

  private func changed(isRestored: Bool) {
    confined.watch = nil
    if isRestored { resetSubscribers() }
    refresh()
  }

  private func take(_ result: QueryResult<TopicContent>) {
    let index = max(result.index, 1)
    let new = result.value
    guard confined.isLoaded else {
      confined.isLoaded = true
      confined.content = new
      confined.buffer = EventBuffer(at: index)
      confined.ready = nil
      return
    }
    let updates = new.updates(since: confined.content)
    confined.content = new
    guard let event = PublishedEvent(index, updates) else {
      if index != confined.buffer.index { confined.ready = nil }
      return confined.buffer.advance(to: index)
    }
    confined.ready = nil
    confined.buffer.append(event)
    for group in confined.groups.values {
      let subscribers = Array(group.subscribers.values)
      group.loop.execute { for subscriber in subscribers { subscriber.publish(event) } }
    }
  }

  /// The whole state was replaced: indexes may have decreased, and earlier events are invalid.
  private func resetSubscribers() {
    confined.isLoaded = false
    for group in confined.groups.values {
      let subscribers = Array(group.subscribers.values)
      group.loop.execute { for subscriber in subscribers { subscriber.sendReset() } }
    }
    confined.groups = [:]
  }
}

/// All topics with subscribers, and recent ones without, so that subscribers can resume.
final class EventPublisher: Sendable {
  private struct Entry {
    let topic: Topic
    var subscribers = 0
    var expiry: Scheduled<Void>?
  }

  private struct State {
    var topics: [TopicSubject: Entry] = [:]
    /// Topics without subscribers.
    var idle = 0
  }

  /// How long a topic without subscribers is kept.
  private static let idleTime = TimeAmount.minutes(5)
  /// Maximum number of topics without subscribers.
  private static let idleMax = 4096

  private let store: StateStore
  private let group: any EventLoopGroup
  private let state = Mutex(State())

  /// - Parameter group: the event loops for topics.
  init(_ store: StateStore, group: any EventLoopGroup) {
    self.store = store
    self.group = group
  }

  /// Subscribes to a topic, until `unsubscribe`.
  func subscribe(_ subscriber: Subscription, _ subject: TopicSubject, seen: UInt64) -> Topic {
    let topic = state.withLock { state in
      var entry = state.topics[subject] ?? Entry(topic: Topic(subject, store, on: group.next()))
      if let expiry = entry.expiry {
        expiry.cancel()
        entry.expiry = nil
        state.idle -= 1
      }
      entry.subscribers += 1
      state.topics[subject] = entry
      return entry.topic
    }
    topic.loop.execute { topic.add(subscriber, seen: seen) }
    return topic
  }

  func unsubscribe(_ subscriber: Subscription, _ topic: Topic) {
    topic.loop.execute { topic.remove(subscriber) }
    let isUnwanted = state.withLock { state in
      guard var entry = state.topics[topic.subject], entry.topic === topic else { return false }
      entry.subscribers -= 1
      if entry.subscribers == 0 {
        guard state.idle < Self.idleMax else {
          state.topics[topic.subject] = nil
          return true
        }
        state.idle += 1
        entry.expiry = topic.loop.scheduleTask(in: Self.idleTime) { [weak self] in self?.expire(topic) }
      }
      state.topics[topic.subject] = entry
      return false
    }
    if isUnwanted { topic.loop.execute { topic.end() } }
  }

  private func expire(_ topic: Topic) {
    let isOver = state.withLock { state in
      guard let entry = state.topics[topic.subject], entry.topic === topic, entry.subscribers == 0 else { return false }
      state.topics[topic.subject] = nil
      state.idle -= 1
      return true
    }
    if isOver { topic.end() }
  }
}
