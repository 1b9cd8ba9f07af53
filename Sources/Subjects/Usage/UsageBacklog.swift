import ProconsulSystem
import Model
import ProconsulAuthorization

/// The token uses that an agent has yet to report. It reports each token once an hour, and each recorded permission
/// once. It performs no I/O.
struct UsageBacklog: Sendable {
  private struct Sighting: Equatable {
    var hour: Timestamp
    var isFirstHand: Bool
  }

  /// The maximum number of tokens, and of permissions per recording, that are kept while the servers accept no reports.
  private static let countMax = 4 * UsageJournal.countMax

  private let agent: String
  private let datacenter: String
  private var hour = Timestamp()
  private var unsent: [String: Sighting] = [:]
  /// The uses that were reported in this hour. They are reported again in the next hour, in case a restore has lost
  /// them.
  private var sent = UsageJournal.Entries()
  private var permissions: [UsageJournal.Recording: Set<PermissionUse>] = [:]
  private var overflowed: Set<UsageJournal.Recording> = []

  init(agent: String, datacenter: String) {
    self.agent = agent
    self.datacenter = datacenter
  }

  mutating func add(_ entries: UsageJournal.Entries, at now: Timestamp) {
    if hour != now.startOfHour || sent.tokens.count >= Self.countMax { sent = UsageJournal.Entries() }
    hour = now.startOfHour
    for (token, isFirstHand) in entries.tokens {
      if let wasFirstHand = sent.tokens[token], wasFirstHand || !isFirstHand { continue }
      guard unsent.count < Self.countMax || unsent[token] != nil else { continue }
      sent.tokens[token] = isFirstHand
      unsent[token] = Sighting(hour: hour, isFirstHand: isFirstHand)
    }
    checkInvariant(unsent.count <= Self.countMax, "the backlog of tokens is bounded")
    overflowed.formUnion(entries.overflowed)
    for (recording, uses) in entries.permissions {
      if sent.permissions[recording]?.count ?? 0 >= Self.countMax { sent.permissions[recording] = nil }
      let new = uses.subtracting(sent.permissions[recording] ?? [])
      if new.isEmpty { continue }
      guard permissions[recording]?.count ?? 0 < Self.countMax else {
        overflowed.insert(recording)
        continue
      }
      sent.permissions[recording, default: []].formUnion(new)
      permissions[recording, default: []].formUnion(new)
    }
  }

  /// The next report of tokens; nil if there is none. It stays pending until it is confirmed.
  var nextTokens: TokenUseReport? {
    guard let sighting = unsent.first?.value else { return nil }
    let tokens = unsent.lazy.filter { $0.value == sighting }.prefix(TokenUseReport.tokensMax)
    return TokenUseReport(
      hour: sighting.hour, agent: sighting.isFirstHand ? agent : "", datacenter: datacenter,
      tokens: tokens.map { $0.key.isEmpty ? ACLToken.anonymousSecret : Secret($0.key) })
  }

  mutating func confirm(_ report: TokenUseReport) {
    let sighting = Sighting(hour: report.hour, isFirstHand: !report.agent.isEmpty)
    let tokens = report.tokens.map(\.revealed) + (report.tokens.contains(ACLToken.anonymousSecret) ? [""] : [])
    for token in tokens where unsent[token] == sighting { unsent[token] = nil }
  }

  /// The next report of a recording; nil if there is none. It stays pending until it is confirmed.
  var nextRecording: RecordingReport? {
    guard let recording = permissions.keys.first ?? overflowed.first else { return nil }
    let uses = Array((permissions[recording] ?? []).prefix(RecordingReport.usesMax))
    return RecordingReport(
      token: Secret(recording.token),
      recorded: RecordedPermissions(since: recording.since, uses: uses, isIncomplete: overflowed.contains(recording)))
  }

  mutating func confirm(_ report: RecordingReport) {
    let recording = UsageJournal.Recording(token: report.token.revealed, since: report.recorded.since)
    if report.recorded.isIncomplete { overflowed.remove(recording) }
    permissions[recording]?.subtract(report.recorded.uses)
    if permissions[recording]?.isEmpty == true { permissions[recording] = nil }
  }
}
