import Model
import ProconsulRaft

// The wire format of Raft messages (wire/raft.md, part A). Every message includes the fields of the header; ids and addresses
// are bytes.

/// An entry of the log.
struct RaftLogRecord: Record {
  var index: UInt64 = 0
  var term: UInt64 = 0
  var type: UInt32 = 0
  var data = Bytes()
  var extensions = Bytes()
  var appendedAt = Timestamp()

  init() {}

  static let schema = Schema<RaftLogRecord>("raft.Log") {
    $0.field("Index", \.index)
    $0.field("Term", \.term)
    $0.field("Type", \.type)
    $0.field("Data", \.data)
    $0.field("Extensions", \.extensions)
    $0.field("AppendedAt", \.appendedAt)
  }
}

/// The entries of an AppendEntries request: nil in a heartbeat, otherwise a possibly empty list.
struct RaftLogRecords: FieldValue {
  var elements: [RaftLogRecord]?

  init(_ elements: [RaftLogRecord]? = nil) { self.elements = elements }

  var isEmptyValue: Bool { elements == nil }
  func encodeJSON(_ writer: inout JSONWriter, _ options: FieldOptions) { elements.encodeJSON(&writer, options) }
  func encode(_ writer: inout MessagePackWriter) {
    guard let elements else { return writer.null() }
    writer.arrayHeader(elements.count)
    for element in elements { element.encode(&writer) }
  }
  init(from reader: inout MessagePackReader) throws(MessagePackError) {
    elements = try reader.skipNull() ? nil : [RaftLogRecord](from: &reader)
  }
  init(from value: Dynamic, _ context: DecodingContext) throws(DecodingError) {
    elements = try [RaftLogRecord](from: value, context)
  }
  var selected: Selected { .absent }
  static var shape: Shape { .hidden }
}

/// A signed integer: this profile encodes such numbers in signed formats, regardless of their value.
struct RaftSigned: FieldValue {
  var value: Int64

  init(_ value: Int64 = 0) { self.value = value }

  var isEmptyValue: Bool { value == 0 }
  func encodeJSON(_ writer: inout JSONWriter, _ options: FieldOptions) { writer.integer(value) }
  func encode(_ writer: inout MessagePackWriter) {
    switch value {
    case ..<128: writer.integer(value)
    case ...Int64(Int16.max): writer.raw([0xD1] + value.bigEndianBytes.suffix(2))
    case ...Int64(Int32.max): writer.raw([0xD2] + value.bigEndianBytes.suffix(4))
    default: writer.raw([0xD3] + value.bigEndianBytes)
    }
  }
  init(from reader: inout MessagePackReader) throws(MessagePackError) { value = try reader.integer() }
  init(from value: Dynamic, _ context: DecodingContext) throws(DecodingError) {
    self.value = try Int64(from: value, context)
  }
  var selected: Selected { .int(value) }
  static var shape: Shape { .int }
}

extension Int64 {
  fileprivate var bigEndianBytes: [UInt8] { withUnsafeBytes(of: bigEndian) { Array($0) } }
}

/// The header of every message.
struct RaftHeaderRecord: Record {
  var protocolVersion = 0
  var id = Bytes()
  var address = Bytes()
  /// Only in requests between servers of this program.
  var cluster = ""
  var repairs = false

  init() {}
  init(_ header: RaftHeader) {
    cluster = header.cluster
    repairs = header.repairs
    protocolVersion = header.protocolVersion
    id = Bytes(Array(header.id.utf8))
    address = Bytes(Array(header.address.utf8))
  }

  var header: RaftHeader {
    var header = RaftHeader(protocolVersion: protocolVersion, id: id.text, address: address.text, cluster: cluster)
    header.repairs = repairs
    return header
  }

  /// Older servers identify themselves only in a field of some requests.
  func header(orAt former: Bytes) -> RaftHeader {
    var header = header
    if header.address.isEmpty { header.address = former.text }
    return header
  }

  static let schema = Schema<RaftHeaderRecord>("raft.RPCHeader") {
    $0.field("ProtocolVersion", \.protocolVersion)
    $0.field("ID", \.id)
    $0.field("Addr", \.address)
    $0.field("Cluster", \.cluster, .omitEmptyOnWire)
    $0.field("Repairs", \.repairs, .omitEmptyOnWire)
  }
}

extension Bytes {
  var text: String { String(decoding: bytes, as: UTF8.self) }
}

struct RaftAppendRecord: Record {
  var header = RaftHeaderRecord()
  var term: UInt64 = 0
  /// The leader's address, for older releases.
  var leader = Bytes()
  var previousIndex: UInt64 = 0
  var previousTerm: UInt64 = 0
  var entries = RaftLogRecords()
  var commitIndex: UInt64 = 0
  var acknowledged: [RaftAcknowledgedRecord] = []
  var readmission: RaftReadmissionRecord?

  init() {}

  static let schema = Schema<RaftAppendRecord>("raft.AppendEntriesRequest") {
    $0.embed(\.header)
    $0.field("Term", \.term)
    $0.field("Leader", \.leader)
    $0.field("PrevLogEntry", \.previousIndex)
    $0.field("PrevLogTerm", \.previousTerm)
    $0.field("Entries", \.entries)
    $0.field("LeaderCommitIndex", \.commitIndex)
    $0.field("Acknowledged", \.acknowledged, .omitEmptyOnWire)
    $0.field("Readmission", \.readmission, .omitEmptyOnWire)
  }
}

struct RaftAppendAnswer: Record {
  var header = RaftHeaderRecord()
  var term: UInt64 = 0
  var lastLog: UInt64 = 0
  var success = false
  var noRetryBackoff = false
  var isIncomplete = false
  var awaitsReadmission = false

  static let schema = Schema<RaftAppendAnswer>("raft.AppendEntriesResponse") {
    $0.embed(\.header)
    $0.field("Term", \.term)
    $0.field("LastLog", \.lastLog)
    $0.field("Success", \.success)
    $0.field("NoRetryBackoff", \.noRetryBackoff)
    $0.field("Incomplete", \.isIncomplete, .omitEmptyOnWire)
    $0.field("AwaitsReadmission", \.awaitsReadmission, .omitEmptyOnWire)
  }
}

struct RaftVoteRecord: Record {
  var header = RaftHeaderRecord()
  var term: UInt64 = 0
  var candidate = Bytes()
  var lastLogIndex: UInt64 = 0
  var lastLogTerm: UInt64 = 0
  var leadershipTransfer = false
  var acknowledged: [RaftAcknowledgedRecord] = []

  static let schema = Schema<RaftVoteRecord>("raft.RequestVoteRequest") {
    $0.embed(\.header)
    $0.field("Term", \.term)
    $0.field("Candidate", \.candidate)
    $0.field("LastLogIndex", \.lastLogIndex)
    $0.field("LastLogTerm", \.lastLogTerm)
    $0.field("LeadershipTransfer", \.leadershipTransfer)
    $0.field("Acknowledged", \.acknowledged, .omitEmptyOnWire)
  }
}

struct RaftVoteAnswer: Record {
  var header = RaftHeaderRecord()
  var term: UInt64 = 0
  /// For older releases; always nil.
  var peers = Bytes()
  var ballot = RaftBallotRecord()

  static let schema = Schema<RaftVoteAnswer>("raft.RequestVoteResponse") {
    $0.embed(\.header)
    $0.field("Term", \.term)
    $0.field("Peers", \.peers)
    $0.embed(\.ballot)
  }
}

struct RaftPreVoteRecord: Record {
  var header = RaftHeaderRecord()
  var term: UInt64 = 0
  var lastLogIndex: UInt64 = 0
  var lastLogTerm: UInt64 = 0
  var acknowledged: [RaftAcknowledgedRecord] = []

  static let schema = Schema<RaftPreVoteRecord>("raft.RequestPreVoteRequest") {
    $0.embed(\.header)
    $0.field("Term", \.term)
    $0.field("LastLogIndex", \.lastLogIndex)
    $0.field("LastLogTerm", \.lastLogTerm)
    $0.field("Acknowledged", \.acknowledged, .omitEmptyOnWire)
  }
}

struct RaftPreVoteAnswer: Record {
  var header = RaftHeaderRecord()
  var term: UInt64 = 0
  var ballot = RaftBallotRecord()

  static let schema = Schema<RaftPreVoteAnswer>("raft.RequestPreVoteResponse") {
    $0.embed(\.header)
    $0.field("Term", \.term)
    $0.embed(\.ballot)
  }
}

struct RaftInstallRecord: Record {
  var header = RaftHeaderRecord()
  var snapshotVersion = 0
  var term: UInt64 = 0
  var leader = Bytes()
  var lastLogIndex: UInt64 = 0
  var lastLogTerm: UInt64 = 0
  /// The addresses of the voters, for older releases.
  var peers = Bytes()
  var configuration = Bytes()
  var configurationIndex: UInt64 = 0
  /// Number of bytes that follow.
  var size = RaftSigned()
  /// Only between servers of this program.
  var attachmentSize: Int64 = 0

  init() {}

  static let schema = Schema<RaftInstallRecord>("raft.InstallSnapshotRequest") {
    $0.embed(\.header)
    $0.field("SnapshotVersion", \.snapshotVersion)
    $0.field("Term", \.term)
    $0.field("Leader", \.leader)
    $0.field("LastLogIndex", \.lastLogIndex)
    $0.field("LastLogTerm", \.lastLogTerm)
    $0.field("Peers", \.peers)
    $0.field("Configuration", \.configuration)
    $0.field("ConfigurationIndex", \.configurationIndex)
    $0.field("Size", \.size)
    $0.field("AttachmentSize", \.attachmentSize, .omitEmptyOnWire)
  }
}

struct RaftInstallAnswer: Record {
  /// Not set by servers.
  var header = RaftHeaderRecord()
  var term: UInt64 = 0
  var success = false

  static let schema = Schema<RaftInstallAnswer>("raft.InstallSnapshotResponse") {
    $0.embed(\.header)
    $0.field("Term", \.term)
    $0.field("Success", \.success)
  }
}
