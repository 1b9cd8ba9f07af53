import Model
import Synchronization

/// Balances calls over the instances of a service by weighted round robin, without a lookup per call. Like DNS, it
/// excludes critical instances and gives those with warnings their lower weight.
public final class ServiceBalancer: Sendable {
  public struct NoInstance: Error, Equatable {
    public let service: String
  }

  private let service: String
  private let live: LiveValue<[Consul.Instance]>
  private let rotation = Mutex(Rotation())

  /// Looks up the service and watches it. `onFailure` is called when that fails; the known instances stay in use.
  public init(
    _ client: ConsulClient, service: String, tags: [String] = [], inMesh: Bool = false,
    options: QueryOptions = QueryOptions(),
    onFailure: @escaping @Sendable (any Error) -> Void = { _ in }
  ) async throws {
    self.service = service
    let read: Updates<[Consul.Instance]>.Read = {
      var answer = try await client.health.instances(of: service, tags: tags, onlyPassing: false, inMesh: inMesh, $0)
      answer.value.removeAll { $0.weight <= 0 }
      return answer
    }
    live = try await LiveValue(client.watch(options: options, read, onFailure: onFailure))
  }

  /// The instances that receive calls.
  public var instances: [Consul.Instance] { live.value }

  public func next() throws(NoInstance) -> Consul.Instance {
    let instances = instances
    guard let instance = rotation.withLock({ $0.next(of: instances, now: .now) }) else {
      throw NoInstance(service: service)
    }
    return instance
  }

  /// Calls the next instance. One for which `call` throws is avoided for ten seconds, which is sooner than its checks notice.
  /// More than one attempt is safe only for calls that may be repeated.
  public nonisolated(nonsending) func withInstance<Value>(
    attempts: Int = 1, _ call: nonisolated(nonsending) (Consul.Instance) async throws -> Value
  ) async throws -> Value {
    let instance = try next()
    do {
      return try await call(instance)
    } catch  where !Task.isCancelled {
      rotation.withLock { $0.avoid(instance, until: .now + .seconds(10)) }
      guard attempts > 1 else { throw error }
      return try await withInstance(attempts: attempts - 1, call)
    }
  }
}

/// Weighted round robin. A pure core.
struct Rotation {
  /// Clients that start together must not all call the same instance first.
  private var turn = Int.random(in: 0..<1 << 30)
  private var avoided: [[String]: ContinuousClock.Instant] = [:]

  mutating func avoid(_ instance: Consul.Instance, until end: ContinuousClock.Instant) { avoided[instance.key] = end }

  /// If all are avoided, all are used.
  mutating func next(of instances: [Consul.Instance], now: ContinuousClock.Instant) -> Consul.Instance? {
    avoided = avoided.filter { $0.value > now }
    let trusted = avoided.isEmpty ? instances : instances.filter { avoided[$0.key] == nil }
    let candidates = trusted.isEmpty ? instances : trusted
    let total = candidates.reduce(0) { $0 + $1.weight }
    guard total > 0 else { return nil }
    turn += 1
    var place = turn % total * Self.stride(total) % total
    return candidates.first {
      place -= $0.weight
      return place < 0
    }
  }

  /// A stride that visits each of `total` positions once per round. It is close to the golden ratio, which interleaves
  /// the instances.
  private static func stride(_ total: Int) -> Int {
    func divisor(_ a: Int, _ b: Int) -> Int { b == 0 ? a : divisor(b, a % b) }
    return (Int(Double(total) * 0.618)...).first { divisor(total, $0) == 1 } ?? 1
  }
}

extension Consul.Instance {
  fileprivate var key: [String] { [node.node, service.id] }

  fileprivate var weight: Int {
    let weights = service.weights ?? Weights()
    return status == .passing
      ? Int(UInt16(clamping: weights.passing)) : status == .warning ? Int(UInt16(clamping: weights.warning)) : 0
  }
}
