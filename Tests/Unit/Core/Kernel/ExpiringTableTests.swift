import NIOCore
import Testing

@testable import ProconsulKernel

@Suite struct ExpiringTableTests {
  /// A table whose values are their keys.
  private struct Bench {
    var table = ExpiringTable<Int, Int>(
      Retention(countMax: 32, idleTime: .seconds(60), idleMax: 2, lifetime: .hours(1)))
    var standings: [Int: EntryStanding] = [:]
    /// How often the table has asked for a standing.
    var questions = 0

    var keys: [Int] { table.values.sorted() }

    @discardableResult
    mutating func insert(_ keys: some Sequence<Int>) -> [Int] {
      var asked = 0
      defer { questions += asked }
      return keys.flatMap { key in
        table.insert(key, for: key) { [standings] in
          asked += 1
          return standings[$0] ?? .ordinary
        }
      }
    }

    @discardableResult
    mutating func sweep(at seconds: Int64) -> [Int] {
      table.sweep(now: .uptimeNanoseconds(0) + .seconds(seconds)) { [standings] in standings[$0] ?? .ordinary }.sorted()
    }
  }

  @Test func ofIdleEntriesOnlyTheLatestStay() {
    var bench = Bench()
    bench.insert(0..<6)
    _ = bench.table.use(1)
    bench.sweep(at: 100)
    #expect(bench.sweep(at: 159) == [])
    _ = bench.table.use(0)
    _ = bench.table[2]
    #expect(bench.sweep(at: 160) == [2, 3, 4])
    #expect(bench.keys == [0, 1, 5])
  }

  @Test func noEntryOutlivesItsLifetime() {
    var bench = Bench()
    bench.insert([1])
    bench.sweep(at: 100)
    #expect(bench.sweep(at: 3699) == [])
    #expect(bench.sweep(at: 3700) == [1])
  }

  @Test func anEmptyEntryTakesNoPlaceOfAnIdleOne() {
    var bench = Bench()
    bench.insert(0..<4)
    bench.standings = [2: .empty, 3: .empty]
    #expect(bench.sweep(at: 100) == [])
    #expect(bench.sweep(at: 160) == [2, 3])
  }

  @Test func demandCountsAsUse() {
    var bench = Bench()
    bench.insert([1])
    bench.standings = [1: .inDemand]
    bench.sweep(at: 100)
    #expect(bench.sweep(at: 10_000) == [])
    bench.standings = [1: .empty]
    #expect(bench.sweep(at: 10_059) == [])
    #expect(bench.sweep(at: 10_060) == [1])
  }

  @Test func aFullTableEvictsEmptyEntriesAndThenTheLeastRecentlyUsed() {
    var bench = Bench()
    #expect(bench.insert(0..<32) == [])
    bench.standings = [0: .inDemand, 20: .empty, 31: .empty]
    _ = bench.table.use(1)
    #expect(bench.insert([32]) == [20, 2])
    #expect(bench.insert([33, 33]) == [])
    #expect(bench.table.count == 32)
  }

  @Test func entriesInDemandExceedTheMaximumOnlyWhileTheyAre() {
    var bench = Bench()
    bench.standings = Dictionary(uniqueKeysWithValues: (0..<40).map { ($0, .inDemand) })
    #expect(bench.insert(0..<40) == [])
    // One scan for every two insertions, of all but the latest two entries.
    #expect(bench.questions == 30 + 32 + 34 + 36)
    bench.standings = [:]
    bench.insert([40])
    #expect(bench.table.count == 31)
  }

  @Test func sweepsAreDueAtTheirInterval() {
    var bench = Bench()
    bench.sweep(at: 100)
    #expect(!bench.table.isSweepDue(now: .uptimeNanoseconds(129_000_000_000)))
    #expect(bench.table.isSweepDue(now: .uptimeNanoseconds(130_000_000_000)))
  }
}
