import Model
import Testing

@testable import ProconsulCLI

@Suite struct SnapshotAgentTests {
  private func id(_ minutes: Int64) -> ArchiveID { ArchiveID(nanoseconds: minutes * 60_000_000_000) }

  @Test(arguments: [
    "consul-1.snap.unverified", "consul-+1.snap", "backup-1.snap", "consul-.snap", "consul-01.snap", "",
  ])
  func otherFilesAreNoArchives(_ name: String) { #expect(ArchiveID(fileName: name) == nil) }

  @Test(
    arguments: [(0, 4, []), (1, 4, [1, 2, 3]), (3, 4, [1]), (9, 4, []), (2, 1, [2, 3])] as [(Int, Int64, [Int64])])
  func theOldestArchivesGoButNeverTheNewOne(retain: Int, new: Int64, deleted: [Int64]) {
    #expect(ArchiveID.surplus(of: [3, 1, 4, 2].map(id), retain: retain, new: id(new)) == deleted.map(id))
  }

  @Test func theCheckFailsAfterAnErrorAndWhenASnapshotIsOverdue() {
    var status = BackupStatus(newest: id(0))
    func check(at minutes: Int64) -> CheckStatus? { status.check(interval: .hours(1), now: id(minutes).time)?.status }
    #expect(check(at: 500) == nil)
    status.leadingSince = id(0).time
    #expect(check(at: 120) == .passing && check(at: 122) == .critical)
    status.leadingSince = nil
    status.problem = "disk full"
    #expect(check(at: 1) == .critical)
  }

  @Test(arguments: [(20, 40), (90, 0), (-5, 0)] as [(Int64, Int64)])
  func aRestartKeepsTheSchedule(age: Int64, minutes: Int64) {
    #expect(BackupStatus(newest: id(0)).delay(interval: .hours(1), now: id(age).time) == .seconds(minutes * 60))
  }

  @Test func laterFilesAndFlagsReplaceSingleValues() throws {
    let settings = try SnapshotAgentSettings.merging([
      [
        "snapshot": ["interval": "5m", "retain": 3], "local_storage": ["path": "/a"], "google_storage": ["bucket": ""],
      ],
      ["snapshot": ["retain": "7"], "backup_destinations": ["aws_storage": ["s3_bucket": "b"]]],
    ])
    #expect(settings.schedule.interval == .minutes(5) && settings.schedule.retain == 7)
    #expect(settings.folders == ["/a"] && settings.buckets.map(\.name) == ["b"])
  }

  @Test(
    arguments: [
      ["snapshot": ["intervall": "5m"]], ["snapshot": ["interval": 60]], ["snapshot": ["retain": -1]],
      ["google_storage": ["bucket": "b"]], ["aws_storage": ["s3_region": "eu-west-1"]],
      ["login": ["auth_method": "k8s"]],
    ] as [Dynamic])
  func whatWouldNotSaveAsAskedIsRefused(_ block: Dynamic) {
    #expect(throws: CommandFailure.self) { try SnapshotAgentSettings.merging([block]) }
  }
}
