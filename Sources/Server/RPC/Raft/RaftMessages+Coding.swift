import Model
import NIOCore
import ProconsulRPCFraming
import ProconsulRaft

/// The type byte in front of a request.
enum RaftRequestType: UInt8, Sendable {
  case appendEntries = 0
  case requestVote = 1
  case installSnapshot = 2
  case timeoutNow = 3
  case requestPreVote = 4
  // Only between servers of this program.
  case survey = 0x80
  case fetch = 0x81

  /// Whether some servers do not know this type. They close the connection instead of responding.
  var isOptional: Bool { self == .requestPreVote || self == .survey }
}

extension RaftRequest {
  var type: RaftRequestType {
    switch self {
    case .appendEntries: .appendEntries
    case .requestVote: .requestVote
    case .requestPreVote: .requestPreVote
    case .installSnapshot: .installSnapshot
    case .timeoutNow: .timeoutNow
    case .survey: .survey
    case .fetch: .fetch
    }
  }

  /// The encoded request with its type byte.
  func encoded(from header: RaftHeader) -> [UInt8] {
    var writer = MessagePackWriter()
    writer.raw([type.rawValue])
    let from = RaftHeaderRecord(header)
    switch self {
    case .appendEntries(let request): RaftAppendRecord(request, from).encode(&writer)
    case .requestVote(let request):
      var record = RaftVoteRecord()
      record.header = from
      record.candidate = from.address
      record.term = request.term
      record.lastLogIndex = request.lastLogIndex
      record.lastLogTerm = request.lastLogTerm
      record.leadershipTransfer = request.leadershipTransfer
      record.acknowledged = .init(request.acknowledged)
      record.encode(&writer)
    case .requestPreVote(let request):
      var record = RaftPreVoteRecord()
      record.header = from
      record.term = request.term
      record.lastLogIndex = request.lastLogIndex
      record.lastLogTerm = request.lastLogTerm
      record.acknowledged = .init(request.acknowledged)
      record.encode(&writer)
    case .installSnapshot(let request): RaftInstallRecord(request, from).encode(&writer)
    case .timeoutNow, .survey: from.encode(&writer)
    case .fetch(let run): RaftFetchRecord(header: from, run: RaftRunRecord(run)).encode(&writer)
    }
    return writer.bytes
  }

  /// - Throws: `MessagePackError` for an invalid request, or for a snapshot with an invalid
  ///   configuration.
  static func decode(_ type: RaftRequestType, _ body: ByteBuffer) throws -> (request: RaftRequest, from: RaftHeader) {
    switch type {
    case .appendEntries:
      let record = try RaftAppendRecord(decoding: body)
      return (.appendEntries(try record.request()), record.header.header(orAt: record.leader))
    case .requestVote:
      let record = try RaftVoteRecord(decoding: body)
      var request = RequestVoteRequest(
        term: record.term, lastLogIndex: record.lastLogIndex, lastLogTerm: record.lastLogTerm,
        leadershipTransfer: record.leadershipTransfer)
      request.acknowledged = record.acknowledged.indexes
      return (.requestVote(request), record.header.header(orAt: record.candidate))
    case .requestPreVote:
      let record = try RaftPreVoteRecord(decoding: body)
      var request = RequestPreVoteRequest(
        term: record.term, lastLogIndex: record.lastLogIndex, lastLogTerm: record.lastLogTerm)
      request.acknowledged = record.acknowledged.indexes
      return (.requestPreVote(request), record.header.header)
    case .installSnapshot:
      let record = try RaftInstallRecord(decoding: body)
      return (.installSnapshot(try record.request()), record.header.header(orAt: record.leader))
    case .timeoutNow: return (.timeoutNow, try RaftHeaderRecord(decoding: body).header)
    case .survey: return (.survey, try RaftHeaderRecord(decoding: body).header)
    case .fetch:
      let record = try RaftFetchRecord(decoding: body)
      return (.fetch(record.run.run), record.header.header)
    }
  }
}

extension RaftAppendRecord {
  init(_ request: AppendEntriesRequest, _ from: RaftHeaderRecord) {
    header = from
    leader = from.address
    term = request.term
    previousIndex = request.previousIndex
    previousTerm = request.previousTerm
    commitIndex = request.leaderCommitIndex
    acknowledged = .init(request.acknowledged)
    readmission = request.readmission.map { RaftReadmissionRecord($0) }
    entries = RaftLogRecords(request.isHeartbeat ? nil : request.entries.map { RaftLogRecord($0) })
  }

  func request() throws(MessagePackError) -> AppendEntriesRequest {
    var logs: [LogEntry] = []
    let records = entries.elements ?? []
    logs.reserveCapacity(records.count)
    for record in records { logs.append(try record.entry()) }
    var request = AppendEntriesRequest(
      term: term, previousIndex: previousIndex, previousTerm: previousTerm, entries: logs,
      leaderCommitIndex: commitIndex)
    request.acknowledged = acknowledged.indexes
    request.readmission = readmission?.readmission
    return request
  }
}

extension RaftLogRecord {
  init(_ entry: LogEntry) {
    index = entry.index
    term = entry.term
    type = UInt32(entry.kind.rawValue)
    data = Bytes(entry.data)
    extensions = Bytes(entry.extensions)
    appendedAt = Timestamp(
      unixSeconds: entry.appendedAt.seconds, nanoseconds: Int32(clamping: entry.appendedAt.nanoseconds))
  }

  func entry() throws(MessagePackError) -> LogEntry {
    guard type <= UInt8.max, let kind = LogEntry.Kind(rawValue: UInt8(type)) else { throw .outOfRange(offset: 0) }
    return LogEntry(
      index: index, term: term, kind: kind, data: data.bytes, extensions: extensions.bytes,
      appendedAt: WallTime(
        seconds: appendedAt.unixSeconds, nanoseconds: UInt32(clamping: appendedAt.nanoseconds)))
  }
}

extension RaftInstallRecord {
  init(_ request: InstallSnapshotRequest, _ from: RaftHeaderRecord) {
    header = from
    leader = from.address
    snapshotVersion = request.snapshotVersion
    term = request.term
    lastLogIndex = request.lastLogIndex
    lastLogTerm = request.lastLogTerm
    configuration = Bytes(request.configuration.encoded())
    configurationIndex = request.configurationIndex
    size = RaftSigned(request.size)
    attachmentSize = request.attachmentSize
    var voters = MessagePackWriter()
    voters.arrayHeader(request.configuration.voters.count)
    for voter in request.configuration.voters { voters.string(voter.address) }
    peers = Bytes(voters.bytes)
  }

  func request() throws -> InstallSnapshotRequest {
    var request = InstallSnapshotRequest(
      snapshotVersion: snapshotVersion, term: term, lastLogIndex: lastLogIndex, lastLogTerm: lastLogTerm,
      configuration: try RaftConfiguration(decoding: configuration.bytes), configurationIndex: configurationIndex,
      size: size.value)
    request.attachmentSize = max(min(attachmentSize, size.value), 0)
    return request
  }
}

// MARK: Responses

extension RaftResponse {
  /// The encoded response: an error text, which is "" here, and the struct.
  func encoded(from header: RaftHeader) -> [UInt8] {
    var writer = MessagePackWriter()
    writer.string("")
    let from = RaftHeaderRecord(header)
    switch self {
    case .appendEntries(let response):
      var record = RaftAppendAnswer()
      record.header = from
      record.term = response.term
      record.lastLog = response.lastLog
      record.success = response.success
      record.noRetryBackoff = response.noRetryBackoff
      record.isIncomplete = response.isIncomplete
      record.awaitsReadmission = response.awaitsReadmission
      record.encode(&writer)
    case .requestVote(let response):
      var record = RaftVoteAnswer()
      record.header = from
      record.term = response.term
      record.ballot = RaftBallotRecord(response)
      record.encode(&writer)
    case .requestPreVote(let response):
      var record = RaftPreVoteAnswer()
      record.header = from
      record.term = response.term
      record.ballot = RaftBallotRecord(response)
      record.encode(&writer)
    case .installSnapshot(let response):
      var record = RaftInstallAnswer()
      record.term = response.term
      record.success = response.success
      record.encode(&writer)
    case .timeoutNow: RaftHeaderRecord().encode(&writer)
    case .survey(let inventory): RaftSurveyAnswer(inventory, from).encode(&writer)
    case .fetch(let entries): RaftFetchAnswer(header: from, entries: entries.map { RaftLogRecord($0) }).encode(&writer)
    case .error(let text): return Self.refusal(text)
    }
    return writer.bytes
  }

  /// The response to a rejected request.
  static func refusal(_ text: String) -> [UInt8] {
    var writer = MessagePackWriter()
    writer.string(text)
    writer.null()
    return writer.bytes
  }

  /// - Returns: the response and its sender; "" if the response does not name it.
  static func decode(
    _ type: RaftRequestType, _ body: ByteBuffer
  ) throws(MessagePackError) -> (response: RaftResponse, responder: ServerID) {
    switch type {
    case .appendEntries:
      let record = try RaftAppendAnswer(decoding: body)
      var response = AppendEntriesResponse(
        term: record.term, lastLog: record.lastLog, success: record.success, noRetryBackoff: record.noRetryBackoff)
      response.isIncomplete = record.isIncomplete
      response.awaitsReadmission = record.awaitsReadmission
      return (.appendEntries(response), record.header.id.text)
    case .requestVote:
      let record = try RaftVoteAnswer(decoding: body)
      return (.requestVote(record.ballot.response(term: record.term)), record.header.id.text)
    case .requestPreVote:
      let record = try RaftPreVoteAnswer(decoding: body)
      return (.requestPreVote(record.ballot.response(term: record.term)), record.header.id.text)
    case .installSnapshot:
      let record = try RaftInstallAnswer(decoding: body)
      let response = InstallSnapshotResponse(term: record.term, success: record.success)
      return (.installSnapshot(response), record.header.id.text)
    case .timeoutNow: return (.timeoutNow, "")
    case .survey:
      let record = try RaftSurveyAnswer(decoding: body)
      return (.survey(record.inventory), record.header.id.text)
    case .fetch:
      let record = try RaftFetchAnswer(decoding: body)
      return (
        .fetch(try record.entries.map { (log) throws(MessagePackError) in try log.entry() }), record.header.id.text
      )
    }
  }
}
