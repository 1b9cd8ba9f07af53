import Model
import ProconsulServer

/// A server's count of the day for which going back stays free. A pure core, which the file `upgrade.json` keeps across restarts.
struct GracePeriod: Record {
  /// The format that the upgrade leads to.
  private var format: UInt64 = 0
  /// Since when all servers have supported it, in seconds since 1970; 0 if they do not.
  private var since: Int64 = 0
  /// The time in the `LastSeenFile`. Consul and all our releases change that file when they start, which shows that another
  /// program has run here in between.
  private var lastSeen: Int64 = 0

  init() {}

  /// Continues the period that a file describes, or else has none.
  init(resuming text: String?, lastSeen: Int64?) {
    guard let text, let kept = try? Self(json: Array(text.utf8), DecodingContext(.api)),
      kept.format == DataFormat.newest.number, kept.lastSeen == lastSeen, UInt32(exactly: kept.since) != nil
    else { return }
    self = kept
  }

  /// In seconds since 1970; nil unless the period has begun.
  var end: Int64? { since == 0 ? nil : since + FormatProgress.gracePeriod }

  /// - Parameter isWaiting: whether the state has an old format although all servers support the newest.
  mutating func update(isWaiting: Bool, now: Int64, lastSeen: Int64) {
    guard isWaiting else {
      self = GracePeriod()
      return
    }
    // The clock may have been set back.
    since = since == 0 ? now : min(since, now)
    format = DataFormat.newest.number
    self.lastSeen = lastSeen
  }

  static let schema = Schema<GracePeriod>("GracePeriod") {
    $0.field("Format", \.format)
    $0.field("Since", \.since)
    $0.field("LastSeen", \.lastSeen)
  }
}
