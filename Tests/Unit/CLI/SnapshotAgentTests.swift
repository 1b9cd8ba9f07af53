import Model
import Testing

@testable import ProconsulCLI
import ProconsulSnapshotArchive

@Suite struct SnapshotAgentTests {
  private func id(_ minutes: Int64) -> ArchiveID { ArchiveID(nanoseconds: minutes * 60_000_000_000) }

  @Test(arguments: [
    "consul-1.snap.unverified", "consul-+1.snap", "backup-1.snap", "consul-.snap", "consul-01.snap", "",
    "consul-20261228.snap", "consul-1798416000.snap",
    "consul-20261228120000.snap", "consul-1798416000000.snap", "consul--1798416000000000000.snap",
    "consul-1798416000000000000.age", "consul-1798416000000000000.snap.age.partial",
  ])
  func otherFilesAreNoArchives(_ name: String) { #expect(ArchiveID(fileName: name) == nil) }

  /// The archives of the minutes 1 to 6; that of minute 4 is empty.
  @Test(
    arguments: [(1, 6, [5, 4, 3, 2, 1]), (3, 6, [2, 1]), (9, 6, []), (2, 3, [1]), (1, 1, [])] as [(Int, Int64, [Int64])]
  )
  func onlyGoodArchivesOfThePastTakeThePlacesThatAreRetained(retain: Int, now: Int64, deleted: [Int64]) {
    let stored = [3, 1, 6, 4, 2, 5].map { StoredArchive(id: id($0), size: $0 == 4 ? 0 : 100) }
    let retention = ArchiveRetention(stored, keeping: retain, now: id(now)) { $0.size > 0 }
    #expect(retention.surplus == deleted.map(id) && retention.kept.first == id(now))
  }

  @Test func aDrillIsDueAtFirstAfterItsIntervalAndAfterAFailure() {
    var status = BackupStatus()
    func isDue(at minutes: Int64) -> Bool { status.isDrillDue(interval: .hours(1), now: id(minutes).time) }
    #expect(isDue(at: 0) && !status.isDrillDue(interval: .zero, now: id(0).time))
    status.drill = (.passing, "")
    status.drillPassedAt = id(0).time
    #expect(!isDue(at: 30) && isDue(at: 59))
    status.drill = (.critical, "")
    #expect(isDue(at: 30))
  }

  @Test func aClockThatWasAheadHidesNoOverdueSnapshotAndPutsOffNoDrill() {
    var status = BackupStatus(leadingSince: id(9000).time, newest: id(9000))
    status.drill = (.passing, "")
    status.drillPassedAt = id(9000).time
    status.correctTimes(now: id(1).time)
    #expect(status.metrics.contains("\nconsul_snapshot_agent_last_success_timestamp_seconds 60\n"))
    #expect(status.check(interval: .hours(1), now: id(200).time)?.status == .critical)
    #expect(status.isDrillDue(interval: .hours(1), now: id(200).time))
  }

  @Test func aDeletionThatFailsIsAWarning() {
    let saved = Backup.Saved(id: id(0), index: 1, size: 1, deletionFailures: ["Error deleting"])
    let status = BackupStatus(leadingSince: id(0).time, newest: id(0), saved: saved)
    #expect(status.check(interval: .hours(1), now: id(1).time)?.status == .warning)
    #expect(status.metrics.contains("\nconsul_snapshot_agent_deletion_failures 1\n"))
  }

  @Test func theDefaultsOfConsulsExampleMayStandBesideAStaticName() throws {
    let block: Dynamic = [
      "local_storage": ["path": "."], "snapshot": ["retain": 30], "login": ["auth_method": "k8s", "bearer_token": "t"],
      "aws_storage": ["s3_bucket": "b", "s3_key_prefix": "consul-snapshot", "s3_static_snapshot_name": "n"],
    ]
    #expect(try SnapshotAgentSettings.merging([block]).folders == [])
    #expect(try warnings(block).isEmpty && warnings(block, flags: ["local_storage.path"]).count == 1)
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
      ["google_storage": ["bucket": "gs://b"]], ["google_storage": ["key_prefix": "p"]],
      ["azure_blob_storage": ["account_name": "acme"]],
      ["azure_blob_storage": ["account_name": "a.test/", "container_name": "c"]],
      ["azure_blob_storage": ["account_name": "acme", "container_name": "c", "account_key": "AA==", "tenant_id": "t"]],
      ["aws_storage": ["s3_region": "eu-west-1"]],
      ["login": ["auth_method": "k8s"]], ["login": ["meta": ["a": "b"]]], ["aws_storage": ["s3_enable_kms": true]],
    ] as [Dynamic])
  func whatWouldNotSaveAsAskedIsRefused(_ block: Dynamic) {
    #expect(throws: CommandFailure.self) { try SnapshotAgentSettings.merging([block]) }
  }

  @Test(
    arguments: [
      ["google_storage": ["bucket": "b"], "local_storage": ["path": "/a"]],
      ["aws_storage": ["s3_bucket": "b"], "local_storage": ["path": "/a"]],
      ["aws_storage": ["s3_bucket": "b", "s3_static_snapshot_name": "n", "s3_key_prefix": "dc2"]],
      ["aws_storage": ["s3_bucket": "b", "s3_static_snapshot_name": "n"], "snapshot": ["retain": 5]],
      ["aws_storage": ["s3_bucket": "b", "session_token": "t"]],
    ] as [Dynamic])
  func aSettingWithoutEffectGetsAWarning(_ block: Dynamic) throws {
    #expect(try warnings(block).first?.contains("has no effect") == true)
  }

  private func warnings(_ block: Dynamic, flags: Set<String> = []) throws -> [String] {
    var found: [String] = []
    _ = try SnapshotAgentSettings.merging([block], flags: flags) { found.append($0) }
    return found
  }
}
