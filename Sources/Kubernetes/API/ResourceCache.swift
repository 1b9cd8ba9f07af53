import Basics
import ConsulClient
import Logging
import Model
import Synchronization

/// The objects of one collection, kept current by a list and a watch. It stores only what `parse` makes of each.
final class ResourceCache<Value: Sendable & Equatable>: Sendable {
  /// The server ends each watch after this time, so a connection that stays silent for longer is dead.
  private static var watchSeconds: Int { 60 }

  private let path: String
  private let labels: String?
  private let api: KubernetesAPI
  private let parse: @Sendable (KubernetesObject) -> Value?
  private let changed: @Sendable () -> Void
  private let objects = Mutex<[String: Value]?>(nil)
  /// Where the next watch begins; nil if a list is needed.
  private let version = Mutex<String?>(nil)
  /// Whether the last list has not been followed by a watch yet.
  private let isFresh = Atomic(false)

  init(
    _ path: String, labels: String? = nil, _ api: KubernetesAPI, changed: @escaping @Sendable () -> Void,
    parse: @escaping @Sendable (KubernetesObject) -> Value?
  ) {
    self.path = path
    self.labels = labels
    self.api = api
    self.parse = parse
    self.changed = changed
  }

  /// Nil until the first list is complete: before that, absence means nothing.
  var values: [Value]? { objects.withLock { $0 }.map { Array($0.values) } }

  /// Runs until the task is cancelled.
  func follow(logger: Logger) async {
    await RetryLoop("watch \(path)", logger).run(pause: .milliseconds(100)) {
      // A list and its first watch count as one attempt, so that repeated lists are subject to backoff.
      if version.withLock({ $0 }) == nil { try await advanceInTime() }
      try await advanceInTime()
    }
  }

  private func advanceInTime() async throws {
    try await withTimeout(.seconds(Self.watchSeconds * 2)) { try await self.advance() }
  }

  /// Lists the collection if that is needed, and else applies the events of one watch.
  func advance() async throws {
    guard let since = version.withLock({ $0 }) else { return try await list() }
    let isAfterList = isFresh.exchange(false, ordering: .relaxed)
    do {
      try await watch(since: since)
    } catch ClientError.unexpectedStatus(410, let reason) {
      // The server has discarded the events since that version. This is routine, unless the server has only just
      // returned that version.
      let hasMoved = version.withLock { $0.take() } != since
      if isAfterList, !hasMoved { throw ClientError.unexpectedStatus(code: 410, body: reason) }
    }
  }

  private func list() async throws {
    var all: [String: Value] = [:]
    let listed = try await api.list(path, labels: labels) { all[$0.key] = parse($0) }
    objects.withLock { [all] in $0 = all }
    version.withLock { $0 = listed }
    isFresh.store(true, ordering: .relaxed)
    changed()
  }

  private func watch(since: String) async throws {
    let parameters: KeyValuePairs = [
      "watch": "true", "resourceVersion": since, "labelSelector": labels, "allowWatchBookmarks": "true",
      "timeoutSeconds": String(Self.watchSeconds),
    ]
    var splitter = LineSplitter()
    for try await piece in try await api.stream(APIRequest("GET", path, QueryOptions(), parameters)) {
      for line in splitter.lines(endingIn: piece) { try apply(line) }
    }
  }

  private func apply(_ line: [UInt8]) throws {
    // A new list recovers any events that were lost.
    guard let event = try? Dynamic(json: line) else {
      throw ClientError.unexpectedStatus(code: 410, body: "an event is not JSON")
    }
    let object = KubernetesObject(event.member("object"))
    if event.text("type") == "ERROR" {
      throw ClientError.unexpectedStatus(code: object.json.integer("code") ?? 410, body: object.json.text("message"))
    }
    version.withLock { $0 = object.version.isEmpty ? nil : object.version }
    if event.text("type") == "BOOKMARK" { return }
    let value = event.text("type") == "DELETED" ? nil : parse(object)
    let former = objects.withLock { objects in
      defer { objects?[object.key] = value }
      return objects?[object.key]
    }
    if former != value { changed() }
  }
}
