import Synchronization

/// Broadcasts values to streams, each of which buffers only the newest value. The streams finish when this object is
/// released.
final class Observers<Value: Sendable>: Sendable {
  private let streams = Mutex<(last: Int, all: [Int: AsyncStream<Value>.Continuation])>((0, [:]))

  deinit {
    for observer in streams.withLock({ $0.all.values }) { observer.finish() }
  }

  func add(beginningWith first: Value) -> AsyncStream<Value> {
    let (stream, observer) = AsyncStream.makeStream(of: Value.self, bufferingPolicy: .bufferingNewest(1))
    observer.yield(first)
    let number = streams.withLock { streams in
      streams.last += 1
      streams.all[streams.last] = observer
      return streams.last
    }
    observer.onTermination = { [weak self] _ in _ = self?.streams.withLock { $0.all.removeValue(forKey: number) } }
    return stream
  }

  func send(_ value: Value) {
    for observer in streams.withLock({ $0.all.values }) { observer.yield(value) }
  }
}
