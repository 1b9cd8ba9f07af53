import ProconsulSystem
import Synchronization

/// Releases large unused objects on a separate thread: deallocating millions of rows blocks the caller.
package enum Disposal {
  private static let worker = WorkerThread(name: "disposal")
  /// By then the caller and all readers have released their references, so that this one is the last.
  private static let delay = Duration.seconds(1)
  private static let isReturnPlanned = Atomic(false)

  /// Releases an object after its last use.
  package static func release<Thing>(_ thing: Thing) {
    // No other reference is used.
    nonisolated(unsafe) let thing = thing
    worker.run(after: delay) { withExtendedLifetime(thing) {} }
  }

  /// Returns free memory to the system soon: the C library keeps free blocks between used ones.
  package static func returnMemory() {
    guard let trim = CurrentProcess.trimHeap, !isReturnPlanned.exchange(true, ordering: .relaxed) else { return }
    worker.run(after: .seconds(5)) {
      isReturnPlanned.store(false, ordering: .relaxed)
      trim()
    }
  }

  /// Returns free memory from now on, whatever has freed it: connections that closed, caches that expired. Call it once.
  package static func returnMemoryRegularly() {
    CurrentProcess.limitFreeHeap()
    returnMemoryRegularly(after: TrimPace.shortest)
  }

  private static func returnMemoryRegularly(after pause: Duration) {
    guard let trim = CurrentProcess.trimHeap else { return }
    worker.run(after: pause) {
      let start = SystemThread.cpuTime
      trim()
      returnMemoryRegularly(after: TrimPace.pause(afterTaking: SystemThread.cpuTime - start))
    }
  }
}

/// How often free memory is returned. Allocations wait meanwhile, for longer in a larger heap, so the pause grows with that time.
enum TrimPace {
  static let shortest = Duration.seconds(10)
  static let longest = Duration.seconds(300)

  static func pause(afterTaking duration: Duration) -> Duration { min(max(duration * 2000, shortest), longest) }
}

/// Detects when enough rows were deleted to return their memory.
struct Shrinkage: Sendable {
  /// In rows, of a few hundred bytes each. Scanning for free memory takes milliseconds.
  static let worthReturning = 20_000

  /// The maximum number of rows since memory was last returned.
  private var peak = 0
  /// The number of rows at the last call.
  private(set) var rows = 0

  /// - Parameter rows: the current number of rows.
  mutating func isWorthReturning(rows: Int) -> Bool {
    self.rows = rows
    peak = max(peak, rows)
    guard peak - rows >= Self.worthReturning else { return false }
    peak = rows
    return true
  }
}
