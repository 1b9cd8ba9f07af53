import Basics
import Synchronization

/// The whole catalog in memory, kept current over one connection for as long as this object lives.
///
///     let mirror = try await CatalogMirror(client.catalog)
///     let instances = mirror.instances(of: "web")
///
/// Only the changes are transferred. While the agent is unreachable, the mirror keeps its last state. After a gap, such
/// as a restore, the mirror reads the catalog again.
public final class CatalogMirror: Sendable {
  private struct State {
    var copy: CatalogCopy
    var task: Task<Void, Never>?
  }

  private let state: Mutex<State>
  private let updates = Observers<UInt64>()

  /// Reads the catalog, and throws if this first read fails. Later errors are retried and reported to `onFailure`.
  public init(
    _ catalog: Catalog, _ options: QueryOptions = QueryOptions(),
    onFailure: @escaping @Sendable (any Error) -> Void = { _ in }
  ) async throws {
    let first = try await catalog.contents(options)
    state = Mutex(State(copy: CatalogCopy(first)))
    let task = Task { [weak self, start = (index: first.index, history: first.history)] in
      var position: (index: UInt64, history: String?)? = start
      var failures = 0
      while !Task.isCancelled {
        do {
          guard let (index, history) = position.take() else {
            let contents = try await catalog.contents(options)
            self?.change { $0 = CatalogCopy(contents) }
            position = (contents.index, contents.history)
            continue
          }
          for try await page in catalog.changes(after: index, history: history, options, onFailure: onFailure) {
            self?.change { $0.apply(page) }
            failures = 0
          }
        } catch {
          if Task.isCancelled { return }
          onFailure(error)
          failures += 1
          try? await Task.sleep(for: retryBackoff.delay(after: failures, jitter: 1...2))
        }
      }
    }
    state.withLock { $0.task = task }
  }

  deinit { state.withLock { $0.task }?.cancel() }

  /// The current catalog. While you hold this value, the next change has to copy parts of it.
  public var copy: CatalogCopy { state.withLock { $0.copy } }

  public func instances(of service: String, onlyPassing: Bool = true) -> [Consul.Instance] {
    state.withLock { $0.copy.instances(of: service, onlyPassing: onlyPassing) }
  }

  /// Yields the current index, then the index of each later state. A slow reader gets only the newest index.
  public var indexes: AsyncStream<UInt64> { state.withLock { updates.add(beginningWith: $0.copy.index) } }

  private func change(_ body: (inout CatalogCopy) -> Void) {
    state.withLock { state in
      body(&state.copy)
      updates.send(state.copy.index)
    }
  }
}
