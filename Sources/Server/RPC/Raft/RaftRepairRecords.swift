import Model
import ProconsulRaft

// What only servers of this program tell each other, to repair their logs (wire/raft.md, "Repair").

struct RaftAcknowledgedRecord: Record {
  var id = ""
  var index: UInt64 = 0

  static let schema = Schema<RaftAcknowledgedRecord>("raft.Acknowledged") {
    $0.field("ID", \.id)
    $0.field("Index", \.index)
  }
}

extension [RaftAcknowledgedRecord] {
  init(_ indexes: AcknowledgedIndexes) {
    self =
      indexes.isEmpty
      ? [] : indexes.map { RaftAcknowledgedRecord(id: $0.key, index: $0.value) }.sorted { $0.id < $1.id }
  }

  var indexes: AcknowledgedIndexes {
    isEmpty ? [:] : Dictionary(map { ($0.id, $0.index) }, uniquingKeysWith: Swift.max)
  }
}

struct RaftReadmissionRecord: Record {
  var lastIndex: UInt64 = 0
  var commitIndex: UInt64 = 0
  var commitTerm: UInt64 = 0

  init() {}

  init(_ readmission: Readmission) {
    lastIndex = readmission.lastIndex
    commitIndex = readmission.commit.index
    commitTerm = readmission.commit.term
  }

  var readmission: Readmission {
    Readmission(lastIndex: lastIndex, commit: LogPosition(index: commitIndex, term: commitTerm))
  }

  static let schema = Schema<RaftReadmissionRecord>("raft.Readmission") {
    $0.field("LastLogIndex", \.lastIndex)
    $0.field("CommitIndex", \.commitIndex)
    $0.field("CommitTerm", \.commitTerm)
  }
}

/// The answer to a vote or pre-vote request. Consul knows only its first field.
struct RaftBallotRecord: Record {
  var granted = false
  var yielded = false
  var isIncomplete = false
  var acknowledged: [RaftAcknowledgedRecord] = []

  init() {}

  init(_ response: VoteResponse) {
    granted = response.granted
    yielded = response.ballot == .yielded
    isIncomplete = response.isIncomplete
    acknowledged = .init(response.acknowledged)
  }

  func response(term: Term) -> VoteResponse {
    var response = VoteResponse(term: term, granted: granted)
    if yielded { response.ballot = .yielded }
    response.isIncomplete = isIncomplete
    response.acknowledged = acknowledged.indexes
    return response
  }

  static let schema = Schema<RaftBallotRecord>("raft.Ballot") {
    $0.field("Granted", \.granted)
    $0.field("Yielded", \.yielded, .omitEmptyOnWire)
    $0.field("Incomplete", \.isIncomplete, .omitEmptyOnWire)
    $0.field("Acknowledged", \.acknowledged, .omitEmptyOnWire)
  }
}

struct RaftRunRecord: Record {
  var term: UInt64 = 0
  var first: UInt64 = 0
  var last: UInt64 = 0
  var previousTerm: UInt64 = 0
  var hasPreviousTerm = false

  init() {}

  init(_ run: EntryRun) {
    term = run.term
    first = run.first
    last = run.last
    previousTerm = run.previousTerm ?? 0
    hasPreviousTerm = run.previousTerm != nil
  }

  var run: EntryRun {
    EntryRun(term: term, first: first, last: last, previousTerm: hasPreviousTerm ? previousTerm : nil)
  }

  static let schema = Schema<RaftRunRecord>("raft.Run") {
    $0.field("Term", \.term)
    $0.field("First", \.first)
    $0.field("Last", \.last)
    $0.field("PrevLogTerm", \.previousTerm)
    $0.field("HasPrevLogTerm", \.hasPreviousTerm)
  }
}

struct RaftSurveyAnswer: Record {
  var header = RaftHeaderRecord()
  var term: UInt64 = 0
  var lastLogIndex: UInt64 = 0
  var lastLogTerm: UInt64 = 0
  var certainIndex: UInt64 = 0
  var certainTerm: UInt64 = 0
  var runs: [RaftRunRecord] = []

  init() {}

  init(_ inventory: LogInventory, _ from: RaftHeaderRecord) {
    header = from
    term = inventory.term
    lastLogIndex = inventory.last.index
    lastLogTerm = inventory.last.term
    certainIndex = inventory.certain.index
    certainTerm = inventory.certain.term
    runs = inventory.runs.map { RaftRunRecord($0) }
  }

  var inventory: LogInventory {
    LogInventory(
      term: term, last: LogPosition(index: lastLogIndex, term: lastLogTerm),
      certain: LogPosition(index: certainIndex, term: certainTerm), runs: runs.map(\.run))
  }

  static let schema = Schema<RaftSurveyAnswer>("raft.SurveyResponse") {
    $0.embed(\.header)
    $0.field("Term", \.term)
    $0.field("LastLogIndex", \.lastLogIndex)
    $0.field("LastLogTerm", \.lastLogTerm)
    $0.field("CertainIndex", \.certainIndex)
    $0.field("CertainTerm", \.certainTerm)
    $0.field("Runs", \.runs)
  }
}

struct RaftFetchRecord: Record {
  var header = RaftHeaderRecord()
  var run = RaftRunRecord()

  static let schema = Schema<RaftFetchRecord>("raft.FetchRequest") {
    $0.embed(\.header)
    $0.embed(\.run)
  }
}

struct RaftFetchAnswer: Record {
  var header = RaftHeaderRecord()
  var entries: [RaftLogRecord] = []

  static let schema = Schema<RaftFetchAnswer>("raft.FetchResponse") {
    $0.embed(\.header)
    $0.field("Entries", \.entries)
  }
}
