/// The common interface of locks and semaphores.
public protocol Exclusion: Sendable {
  /// The key that stores the state.
  var key: String { get }

  /// Waits for the lock or a slot.
  /// - Returns: false if `ExclusionSettings.patience` expired.
  /// - Throws: `ClientError`, or `CancellationError` when the task is cancelled. Nothing is held then.
  func acquire() async throws -> Bool

  /// Returns when the lock is lost, because the session was invalidated or an operator released the key, or when the calling
  /// task is cancelled.
  func waitUntilLost() async

  /// Releases the lock or slot.
  func release() async throws

  /// Deletes the keys if they are not in use.
  /// - Returns: false if they are in use.
  func cleanUp() async throws -> Bool
}

/// Settings of a lock or semaphore.
public struct ExclusionSettings: Sendable {
  /// The session name.
  public var sessionName = "Consul API Lock"
  /// The session TTL: how long the lock survives an unresponsive holder.
  public var sessionTTL = Duration.seconds(15)
  /// The timeout of `acquire`; nil for none.
  public var patience: Duration?
  /// The number of consecutive server errors (5xx) tolerated while holding the lock.
  public var monitorRetries = 0
  /// The delay before each retry.
  public var monitorRetryPause = Duration.seconds(2)
  /// The value written to the key, for information.
  public var value: [UInt8] = []
  public var options = QueryOptions()
  /// Sleeps; tests replace it.
  public var pause: Pause = { try await Task.sleep(for: $0) }
  /// The monotonic time since an arbitrary start; tests replace it.
  public var now: @Sendable () -> Duration = {
    ContinuousClock.now - ExclusionSettings.start
  }

  private static let start = ContinuousClock.now

  /// The wait time of each blocking query.
  static let queryWait = Duration.seconds(15)
  /// The delay before retrying a free key that cannot be locked, because the lock delay has not expired.
  static let delayPause = Duration.seconds(5)

  public init() {}

  /// Creates the session of a contender.
  func keepSession(_ client: ConsulClient, behavior: Sessions.Behavior) async throws -> SessionKeeper {
    var terms = Sessions.Settings()
    terms.name = sessionName
    terms.ttl = sessionTTL
    terms.behavior = behavior
    return try await SessionKeeper(client: client, settings: terms, options: options, pause: pause)
  }
}

/// A lock or slot that is held.
struct Holding {
  let session: SessionKeeper
  let monitor: Task<Void, Never>
}

/// The deadline of `acquire`.
struct Deadline {
  private let settings: ExclusionSettings
  private let end: Duration?

  init(_ settings: ExclusionSettings) {
    self.settings = settings
    end = settings.patience.map { settings.now() + $0 }
  }

  /// The time left, at most `limit`; nil after the deadline.
  func remaining(atMost limit: Duration) -> Duration? {
    guard let end else { return limit }
    let left = end - settings.now()
    return left > .zero ? min(left, limit) : nil
  }
}
