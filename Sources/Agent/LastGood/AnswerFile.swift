import Crypto
import Model

/// The file `last-good-answers`, which contains this record in MessagePack and its SHA-256 checksum.
struct AnswerFile: Record {
  struct Unreadable: Error, CustomStringConvertible {
    let description: String
  }

  private static let currentVersion = 1
  private static let pieceSize = 64 << 10

  private var version = currentVersion
  /// See `LastGoodSettings`.
  var scope = ""
  var salt = Bytes()
  var cluster = KnownCluster()
  /// The number of times that the agent has started with this file.
  var restarts: UInt64 = 0
  var tokens: [ArchivedToken] = []
  var answers: [SealedAnswer] = []

  init() {}

  init(bytes: [UInt8]) throws {
    let content = bytes.dropLast(SHA256.byteCount)
    guard SHA256.hash(data: content).elementsEqual(bytes.suffix(SHA256.byteCount)) else {
      throw Unreadable(description: "its checksum is wrong")
    }
    self = try AnswerFile(messagePack: content)
    guard version == Self.currentVersion else { throw Unreadable(description: "it has the unknown version \(version)") }
  }

  var bytes: [UInt8] {
    var bytes: [UInt8] = []
    write { bytes += $0 }
    return bytes
  }

  /// Passes the encoded file to `output` in small pieces. A single buffer would double the memory that the answers use.
  func write(to output: ([UInt8]) throws -> Void) rethrows {
    var hash = SHA256()
    func pass(_ bytes: [UInt8]) throws {
      hash.update(data: bytes)
      try output(bytes)
    }
    let (before, after) = aroundAnswers
    try pass(before)
    var writer = MessagePackWriter()
    writer.arrayHeader(answers.count)
    for answer in answers {
      answer.encode(&writer)
      if writer.bytes.count >= Self.pieceSize { try pass(exchange(&writer, with: MessagePackWriter()).bytes) }
    }
    try pass(writer.bytes + after)
    try output(Array(hash.finalize()))
  }

  /// The encoded bytes before and after the list of answers. The list begins at the first byte where the encodings with
  /// zero answers and with one answer differ.
  private var aroundAnswers: (before: [UInt8], after: [UInt8]) {
    var file = self
    file.answers = []
    let empty = file.messagePack
    file.answers = [SealedAnswer()]
    let place = zip(empty, file.messagePack).prefix(while: ==).count
    return (Array(empty[..<place]), Array(empty[(place + 1)...]))
  }

  static let schema = Schema<AnswerFile>("LastGoodAnswers") {
    $0.field("Version", \.version)
    $0.field("Scope", \.scope)
    $0.field("Salt", \.salt)
    $0.field("Servers", \.cluster.servers)
    $0.field("ClusterID", \.cluster.id)
    $0.field("Restarts", \.restarts)
    $0.field("Tokens", \.tokens)
    $0.field("Answers", \.answers)
  }
}

/// The cluster that the answers are from.
struct KnownCluster: Sendable, Equatable {
  /// See `ClusterIdentity`.
  var id = ""
  /// The gossip addresses of the servers. They are stored because gossip forgets failed members when the agent
  /// restarts.
  var servers: [String] = []
}

/// A token that the servers have confirmed.
struct ArchivedToken: Record {
  /// `AnswerSeal.tokenName`.
  var name = Bytes()
  var expiration: Timestamp?
  /// The minutes since the token was last confirmed. Only minutes in which the servers responded count.
  var unconfirmedMinutes = 0

  static let schema = Schema<ArchivedToken>("ArchivedToken") {
    $0.field("Name", \.name)
    $0.field("Expiration", \.expiration)
    $0.field("UnconfirmedMinutes", \.unconfirmedMinutes)
  }
}

struct SealedAnswer: Record {
  /// The file stores the raw values. Answers ranked `inMemory` are never written to it.
  enum Rank: Int { case empty, ordinary, listed, inMemory }

  /// See `AnswerSeal` for this field and the next two.
  var name = Bytes()
  var tokenName = Bytes()
  var content = Bytes()
  /// When a server last confirmed the answer, in seconds since 1970.
  var confirmedAt = 0
  var rank = Rank.ordinary.rawValue

  /// Answers with a lower priority are evicted first.
  var priority: Int { [Rank.empty, .inMemory, .ordinary, .listed].firstIndex { $0.rawValue == rank } ?? 0 }

  /// The size in bytes, including an allowance for the answer's names and its table entry.
  var size: Int { content.count + 256 }

  static let schema = Schema<SealedAnswer>("SealedAnswer") {
    $0.field("Name", \.name)
    $0.field("Token", \.tokenName)
    $0.field("Content", \.content)
    $0.field("ConfirmedAt", \.confirmedAt)
    $0.field("Rank", \.rank)
  }
}
