/// The latest and the committed configuration. The latest one is in force as soon as it is appended (the paper, section 6); if
/// a new leader truncates it, the committed one applies again.
struct Membership: Sendable, Equatable {
  private(set) var committed: RaftConfiguration
  private(set) var committedIndex: LogIndex
  private(set) var latest: RaftConfiguration
  private(set) var latestIndex: LogIndex

  init(_ configuration: RaftConfiguration = RaftConfiguration(), index: LogIndex = 0) {
    committed = configuration
    committedIndex = index
    latest = configuration
    latestIndex = index
  }

  var isCommitted: Bool { committedIndex == latestIndex }

  /// A leader appends a configuration only after the previous one was committed, so the previous one is committed.
  mutating func append(_ configuration: RaftConfiguration, index: LogIndex) {
    committed = latest
    committedIndex = latestIndex
    latest = configuration
    latestIndex = index
  }

  /// - Returns: whether this committed the latest configuration.
  mutating func commit(through index: LogIndex) -> Bool {
    guard !isCommitted, latestIndex <= index else { return false }
    committed = latest
    committedIndex = latestIndex
    return true
  }

  /// Entries from `index` on were truncated.
  mutating func truncate(from index: LogIndex) {
    guard latestIndex >= index else { return }
    latest = committed
    latestIndex = committedIndex
  }

  mutating func reset(_ configuration: RaftConfiguration, index: LogIndex) {
    self = Membership(configuration, index: index)
  }
}
