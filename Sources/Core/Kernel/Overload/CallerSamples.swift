import Basics
import NIOCore
import Model
import Synchronization

/// A token or an address that sends a server many requests.
package struct BusyCaller: Record {
  /// Exactly one of `accessorID` and `address` is set.
  package var accessorID = ""
  package var address = ""
  package var perSecond = 0
  /// The RPC method or HTTP route that the caller uses most.
  package var operation = ""

  package init() {}

  package static let schema = Schema<BusyCaller>("BusyCaller") {
    $0.field("AccessorID", \.accessorID)
    $0.field("Address", \.address)
    $0.field("PerSecond", \.perSecond)
    $0.field("Operation", \.operation)
  }
}

/// A sample of a server's latest requests, which identifies its busiest callers. Its cost and size do not depend on the
/// number of callers.
package final class CallerSamples: Sendable {
  private struct Sample {
    let time: UInt64
    let address: String
    let token: String
    let operation: String
  }

  /// One in 2^rateBits requests is sampled.
  private static let rateBits: UInt64 = 4
  private static let countMax = 4096
  /// How long samples are kept, in nanoseconds.
  private static let window: UInt64 = 10_000_000_000
  private static let reportedMax = 5
  /// The maximum length of a sampled token or method. No real one is this long, and the limit keeps callers from
  /// filling memory.
  private static let textBytesMax = 256

  private let requests = Atomic<UInt64>(0)
  private let samples = Mutex(CircularBuffer<Sample>())

  package init() {}

  /// Counts a request, and returns whether to `add` it. Hashing the count with the golden ratio samples callers fairly
  /// even if they alternate regularly.
  package func isDue() -> Bool {
    (requests.wrappingAdd(1, ordering: .relaxed).newValue &* 0x9E37_79B9_7F4A_7C15) >> (64 - Self.rateBits) == 0
  }

  /// - Parameter address: "" for a Unix socket.
  package func add(address: String, token: String, operation: String, now: UInt64 = MonotonicClock.now()) {
    guard max(token.utf8.count, operation.utf8.count) <= Self.textBytesMax else { return }
    samples.withLock { samples in
      while let first = samples.first, samples.count >= Self.countMax || first.time + Self.window < now {
        samples.removeFirst()
      }
      samples.append(Sample(time: now, address: address, token: token, operation: operation))
    }
  }

  /// The busiest tokens, and then the busiest addresses.
  ///
  /// - Parameter accessor: the accessor ID of a secret; nil if there is none.
  package func busiest(now: UInt64 = MonotonicClock.now(), accessor: (String) -> String?) -> [BusyCaller] {
    let recent = samples.withLock { Array($0) }.filter { $0.time + Self.window >= now }
    guard let first = recent.first else { return [] }
    // Under much load the samples cover less than the window.
    let nanoseconds = recent.count < Self.countMax ? Self.window : max(now - min(first.time, now), 1)

    func busiest(by name: (Sample) -> String) -> [(name: String, caller: BusyCaller)] {
      let groups = Dictionary(grouping: recent, by: name).sorted { ($1.value.count, $0.key) < ($0.value.count, $1.key) }
      return groups.prefix(Self.reportedMax).map { name, samples in
        var caller = BusyCaller()
        caller.perSecond = Int((UInt64(samples.count) << Self.rateBits) * 1_000_000_000 / nanoseconds)
        let operations = Dictionary(grouping: samples, by: \.operation)
        caller.operation = operations.max { $0.value.count < $1.value.count }?.key ?? ""
        return (name, caller)
      }
    }

    var callers: [BusyCaller] = []
    for (token, var caller) in busiest(by: \.token) {
      caller.accessorID = accessor(token) ?? ""
      if !caller.accessorID.isEmpty { callers.append(caller) }
    }
    for (address, var caller) in busiest(by: \.address) where !address.isEmpty {
      caller.address = address
      callers.append(caller)
    }
    return callers
  }
}
