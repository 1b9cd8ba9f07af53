import Model

/// The state saved before a restart: known peers and Lamport clocks, as lines of text (wire/gossip.md, "Serf snapshot file").
struct SerfSnapshot: Sendable, Equatable {
  var alive: [String: NodeAddress] = [:]
  /// The latest Lamport times seen.
  var time: UInt64 = 0
  var eventTime: UInt64 = 0
  var queryTime: UInt64 = 0

  /// The bytes that were read.
  var byteCount = 0
  /// How many lines were invalid or incomplete.
  private(set) var damagedLines = 0

  init() {}

  /// Invalid lines are skipped and counted.
  ///
  /// - Parameter rejoinsAfterLeave: whether to keep the peers from before a leave.
  init(_ text: [UInt8], rejoinsAfterLeave: Bool) {
    var damaged = 0
    for line in text.split(separator: UInt8(ascii: "\n")) {
      let isValid = take(Substring(String(decoding: line, as: UTF8.self)), rejoinsAfterLeave)
      if !isValid || line.endIndex == text.endIndex { damaged += 1 }
    }
    byteCount = text.count
    damagedLines = damaged
  }

  /// - Returns: whether the line is valid.
  private mutating func take(_ line: Substring, _ rejoinsAfterLeave: Bool) -> Bool {
    if line == "leave" {
      if !rejoinsAfterLeave { self = SerfSnapshot() }
      return true
    }
    if line.hasPrefix("#") { return true }
    guard let colon = line.firstRange(of: ": ") else { return false }
    let value = line[colon.upperBound...]
    switch (line[..<colon.lowerBound], UInt64(value)) {
    case ("alive", _):
      // Names may contain spaces.
      guard let space = value.lastIndex(of: " "), let address = NodeAddress(value[value.index(after: space)...])
      else { return false }
      alive[String(value[..<space])] = address
    case ("not-alive", _): alive[String(value)] = nil
    case ("clock", let number?): time = number
    case ("event-clock", let number?): eventTime = number
    case ("query-clock", let number?): queryTime = number
    // Early releases of Consul wrote such lines.
    case ("coordinate", _): break
    default: return false
    }
    return true
  }

  /// The complete snapshot as text.
  var text: [UInt8] {
    var text = ""
    for (name, address) in alive.sorted(by: { bytewiseLess($0.key, $1.key) }) { text += "alive: \(name) \(address)\n" }
    text += "clock: \(time)\nevent-clock: \(eventTime)\nquery-clock: \(queryTime)\n"
    return Array(text.utf8)
  }
}

/// Writes the snapshot file: appends lines, and rewrites the file from time to time.
struct SnapshotLog: Sendable {
  static let flushInterval = GoDuration.milliseconds(500)
  private static let compactionMinimum = 128 * 1024
  /// Maximum bytes per node before the file is rewritten.
  private static let bytesPerNode = 256

  private var state: SerfSnapshot
  /// Bytes in the file.
  private var size: Int
  private var pending = ""
  private var hasLeft = false

  init(_ found: SerfSnapshot) {
    state = found
    size = found.byteCount
  }

  mutating func note(_ event: GossipEvent) {
    guard !hasLeft else { return }
    switch event {
    case .joined(let member):
      state.alive[member.name] = member.address
      pending += "alive: \(member.name) \(member.address)\n"
    case .left(let member), .failed(let member), .reaped(let member):
      guard state.alive.removeValue(forKey: member.name) != nil else { return }
      pending += "not-alive: \(member.name)\n"
    case .updated(let member):
      guard let before = state.alive[member.name], before != member.address else { return }
      state.alive[member.name] = member.address
      pending += "alive: \(member.name) \(member.address)\n"
    case .statusChanged, .flapped, .nameLost, .copy: break
    case .userEvent(let event):
      guard event.lamportTime > state.eventTime else { return }
      state.eventTime = event.lamportTime
      pending += "event-clock: \(event.lamportTime)\n"
    case .query(let query):
      guard query.key.lamportTime > state.queryTime else { return }
      state.queryTime = query.key.lamportTime
      pending += "query-clock: \(query.key.lamportTime)\n"
    }
  }

  /// - Parameter time: the latest Lamport time of a member's intent.
  mutating func note(time: UInt64) {
    guard !hasLeft, time > state.time else { return }
    state.time = time
    pending += "clock: \(time)\n"
  }

  /// This node leaves voluntarily: later events are not recorded.
  mutating func leave(rejoins: Bool) {
    pending += "leave\n"
    if !rejoins { state.alive = [:] }
    hasLeft = true
  }

  /// The data to write now; nil if there is none.
  mutating func flush(nodeCount: Int) -> GossipEffect? {
    guard !pending.isEmpty else { return nil }
    let lines = Array(pending.utf8)
    pending = ""
    size += lines.count
    guard size > max(Self.compactionMinimum, Self.bytesPerNode * nodeCount), !hasLeft else {
      return .appendSnapshot(lines)
    }
    let text = state.text
    size = text.count
    return .replaceSnapshot(text)
  }
}
