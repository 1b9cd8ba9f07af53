/// Keeps a session alive until `end` is called.
///
/// Renews the session twice per TTL. If the agent does not answer, it retries every second until the TTL has passed. Then, or
/// if the session no longer exists, the session is lost.
actor SessionKeeper {
  nonisolated let id: String
  private let renewal: Task<Void, Never>
  private let client: ConsulClient
  private let options: QueryOptions

  /// The delay before retrying a failed renewal.
  private static let retryPause = Duration.seconds(1)

  /// Creates the session and starts renewing it.
  init(
    client: ConsulClient, settings: Sessions.Settings, options: QueryOptions, pause: @escaping Pause
  ) async throws {
    let id = try await client.sessions.create(settings, options)
    self.id = id
    self.client = client
    self.options = options
    let ttl = settings.ttl ?? .seconds(15)
    renewal = Task {
      var unanswered = Duration.zero
      while !Task.isCancelled {
        let wait = unanswered == .zero ? ttl / 2 : Self.retryPause
        do { try await pause(wait) } catch { return }
        unanswered += wait
        // An agent that hangs must not keep the holder from learning that the session may have expired.
        let timeout = max(ttl - unanswered, Self.retryPause)
        let start = ContinuousClock.now
        do {
          guard try await client.sessions.renew(id, options, timeout: timeout) else { return }
          unanswered = .zero
        } catch {
          unanswered += start.duration(to: .now)
          if unanswered >= ttl { return }
        }
      }
    }
  }

  /// Returns when the session is lost or ended.
  nonisolated func waitUntilLost() async {
    await withTaskCancellationHandler {
      await renewal.value
    } onCancel: {
      renewal.cancel()
    }
  }

  /// Stops the renewal and destroys the session. If the agent is unreachable, the session expires by itself.
  func end() async {
    renewal.cancel()
    try? await client.sessions.destroy(id, options)
  }
}

/// Sleeps for a duration. Tests return at once. Throws `CancellationError`.
public typealias Pause = @Sendable (Duration) async throws -> Void
