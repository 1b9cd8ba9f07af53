import Logging
import Model
import ProconsulSystem

/// The statuses of the checks that an agent runs, kept so that a restart does not make them critical until their first run.
/// All are in one file, which neither Consul nor earlier releases look at.
struct CheckStatuses: Record {
  struct Entry: Record {
    var checkID = ""
    var status = ""
    /// When the status was last known to be current, in seconds since 1970.
    var time: Int64 = 0

    static let schema = Schema<Entry>("CheckStatus") {
      $0.field("CheckID", \.checkID)
      $0.field("Status", \.status)
      $0.field("Time", \.time)
    }
  }

  static let fileName = "check-statuses.json"
  /// Seconds after which a status says too little about the present.
  static let lifetime: Int64 = 600

  /// Identifies the run of the machine; "" if the system does not tell.
  static let currentBoot = HostMachine.bootID

  var boot = ""
  var entries: [Entry] = []

  static let schema = Schema<CheckStatuses>("CheckStatuses") {
    $0.field("Boot", \.boot)
    $0.field("Checks", \.entries)
  }

  /// What still applies, by the id of the check. Nothing does after a reboot, which has also stopped the services.
  func current(at now: Int64, boot: String) -> [String: Entry] {
    guard boot == self.boot else { return [:] }
    // A clock may be set back a little.
    let valid = entries.filter {
      (now - Self.lifetime...now + 60).contains($0.time) && CheckStatus(rawValue: $0.status) != nil
    }
    return Dictionary(valid.map { ($0.checkID, $0) }) { $1 }
  }
}

extension RegistrationStore {
  private var statusesPath: String { "\(directory)/\(CheckStatuses.fileName)" }

  /// Empty if the file is missing or damaged.
  func loadStatuses() -> CheckStatuses {
    do {
      let statuses = try CheckStatuses(json: AtomicFile.read(statusesPath))
      // `save` writes no file without entries.
      if statuses.entries.isEmpty || statuses.entries.contains(where: { CheckStatus(rawValue: $0.status) == nil }) {
        warnOfStatuses(reason: "it lacks valid statuses")
      }
      return statuses
    } catch {
      if (error as? SystemError)?.isMissing != true { warnOfStatuses(reason: "\(error)") }
      return CheckStatuses()
    }
  }

  private func warnOfStatuses(reason: String) {
    logger.warning(
      "ignoring a damaged file; checks have their initial status until they first run",
      metadata: ["file": "\(statusesPath)", "reason": "\(reason)"])
  }

  func save(_ statuses: CheckStatuses) throws(SystemError) {
    if statuses.entries.isEmpty { return try AtomicFile.remove(statusesPath) }
    try AtomicFile.write(Array(statuses.json.utf8), to: statusesPath)
  }
}
