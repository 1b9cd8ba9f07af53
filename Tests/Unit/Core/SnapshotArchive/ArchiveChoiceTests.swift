import Model
import Testing

@testable import ProconsulSnapshotArchive

private func id(_ minute: Int64) -> ArchiveID { ArchiveID(nanoseconds: minute * 60_000_000_000) }

/// The cluster `a` began at minute 0, and `b` at minute 50. Any other name is a server of a cluster without an ID.
private func position(_ cluster: String, _ index: UInt64) -> ArchivePosition {
  switch cluster {
  case "a": ArchivePosition(cluster: "a", index: index, servers: ["s1"])
  case "b": ArchivePosition(cluster: "b", clusterCreatedAt: 50 * 60, index: index, servers: ["s1"])
  default: ArchivePosition(cluster: "", index: index, servers: [cluster])
  }
}

private func archive(_ minute: Int64, _ cluster: String, _ index: UInt64) -> ArchiveChoice.Candidate {
  ArchiveChoice.Candidate(id: id(minute), position: position(cluster, index))
}

private func unreadable(_ minute: Int64) -> ArchiveChoice.Candidate { .init(id: id(minute), position: nil) }

/// It is minute 100.
@Suite struct ArchiveChoiceTests {
  private typealias Outcome = Result<[Int], ArchiveChoice.Doubt>

  private static let restored: UInt64 = 1_000_000_010
  private static let cases: [String: (archives: [ArchiveChoice.Candidate], outcome: Outcome)] = [
    "nothing": ([], .failure(.noArchive)),
    "correct clocks": ([archive(1, "a", 10), archive(2, "a", 20)], .success([1])),
    "a date in the future": ([archive(900, "a", 10), archive(2, "a", 20)], .success([1])),
    "a wrong date that has passed": ([archive(99, "a", 10), archive(2, "a", 20)], .success([1])),
    "the newest is dated in the future": ([archive(1, "a", 10), archive(900, "a", 20)], .success([1])),
    "equal states": ([archive(900, "a", 20), archive(1, "a", 20), archive(2, "a", 20)], .success([2, 1, 0])),
    "a later cluster with a lower index": ([archive(40, "a", 900), archive(60, "b", 10)], .success([1])),
    "an earlier cluster dated in the future": (
      [archive(40, "a", 800), archive(101, "a", 900), archive(60, "b", 10)], .success([2])
    ),
    "a later cluster dated in the future": ([archive(40, "a", 900), archive(900, "b", 10)], .success([1])),
    "a recovery": ([archive(40, "a", 10), archive(60, "b", restored)], .success([1])),
    "a recovery with earlier dates": (
      [archive(70, "a", 10), archive(60, "b", restored)], .failure(.twoClusters(latest: 0, recovered: 1))
    ),
    "no ID, the same server": ([archive(9, "s1", 10), archive(2, "s1", 20)], .success([1])),
    "no ID, other servers": ([archive(9, "s1", 10), archive(2, "s2", 20)], .success([0])),
    "an upgrade": ([archive(9, "s1", 10), archive(2, "a", 20)], .success([1])),
    "a new cluster after one without an ID": ([archive(9, "s1", 900), archive(60, "b", 20)], .success([1])),
    "the last is unreadable": ([archive(1, "a", 10), unreadable(2)], .failure(.unreadable(1))),
    "all are unreadable": ([unreadable(2), unreadable(1)], .failure(.unreadable(0))),
    "an earlier one is unreadable": ([unreadable(1), archive(2, "a", 10)], .success([1])),
    "an unreadable one has a good copy": ([unreadable(900), archive(900, "a", 10)], .success([1])),
    "a future date hides no damage": (
      [archive(1, "a", 10), archive(900, "a", 20), unreadable(3)], .failure(.unreadable(2))
    ),
  ]

  @Test(arguments: cases.keys.sorted()) func theNewestIsChosenByClusterAndIndex(_ name: String) throws {
    let (archives, expected) = try #require(Self.cases[name])
    let outcome: Outcome
    do throws(ArchiveChoice.Doubt) {
      outcome = .success(try ArchiveChoice(archives, now: id(100).time).copies)
    } catch {
      outcome = .failure(error)
    }
    #expect(outcome == expected)
  }

  @Test func whatIsPassedOverIsNamed() throws {
    let archives = [
      archive(60, "b", 20), archive(900, "b", 10), archive(5, "a", 7), unreadable(4), archive(55, "b", 9),
    ]
    let choice = try ArchiveChoice(archives, now: id(100).time)
    #expect(choice.overruled == [1])
    #expect(choice.ofOtherClusters == [2])
    #expect(choice.unreadable == [3])
    #expect(choice.savedAt == id(60).time)
  }

  @Test func aMisdatedArchiveNeitherPushesOutALaterStateNorPutsOffTheNext() {
    // The archive of minute 4 was saved first. Sizes stand for indexes.
    let sizes: [(Int64, Int64)] = [(1, 10), (2, 30), (3, 40), (4, 20)]
    let stored = sizes.map { StoredArchive(id: id($0.0), size: $0.1) }
    func claimed(_ archive: StoredArchive) -> ArchivePosition? { position("a", UInt64(archive.size)) }
    let retention = ArchiveRetention(stored, keeping: 2, now: id(5), isWhole: { _ in true }, position: claimed)
    #expect(retention.surplus == [id(1)])
    let latest = ArchiveRetention.latest(of: stored, now: id(5), isWhole: { _ in true }, position: claimed)
    #expect(latest == id(3))
  }
}
