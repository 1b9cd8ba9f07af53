/// A name in a response, stored in parts until it is written.
enum AnswerName: Hashable {
  /// The name in the question, with its case preserved.
  case question
  case name(DNSName)
  /// Labels as text before a suffix: a node in its datacenter.
  case labels(String, DNSName)
  /// An address as a name.
  case hexadecimal(DNSAddress, DNSName)
}

enum AnswerData: Hashable {
  case address(DNSAddress)
  case name(DNSRecordType, AnswerName)
  case service(weight: UInt16, port: UInt16, target: AnswerName)
  case text(String)
  case authority(DNSAuthority)

  var type: DNSRecordType {
    switch self {
    case .address(let address): address.recordType
    case .name(let type, _): type
    case .service: .srv
    case .text: .txt
    case .authority: .soa
    }
  }
}

struct AnswerRecord: Hashable {
  var owner: AnswerName
  var ttl: UInt32
  var data: AnswerData
}

/// A response before it is truncated and written.
struct AnswerDraft {
  /// An additional record that is dropped together with its answer.
  struct Extra {
    var record: AnswerRecord
    /// Index of the first answer that it belongs to.
    var answer: Int
    /// Node metadata. It is dropped first if the response is too large.
    var isMetadata: Bool { record.data.type == .txt }
  }

  private(set) var answers: [AnswerRecord] = []
  private(set) var authorities: [AnswerRecord] = []
  private(set) var extras: [Extra] = []
  /// Whether the response is based on a last good answer.
  var isStale = false
  private var seenAnswers = SeenRecords()
  private var seenExtras = SeenRecords()
  /// The host names whose records are in `extras`, in lower case.
  private var resolvedNames: Set<String> = []

  mutating func removeAll() {
    answers.removeAll(keepingCapacity: true)
    authorities.removeAll(keepingCapacity: true)
    extras.removeAll(keepingCapacity: true)
    isStale = false
    seenAnswers.removeAll()
    seenExtras.removeAll()
    if !resolvedNames.isEmpty { resolvedNames.removeAll() }
  }

  /// Adds an answer, without duplicates.
  @discardableResult
  mutating func append(_ record: AnswerRecord) -> Bool {
    guard seenAnswers.insert(record, beside: answers.lazy) else { return false }
    answers.append(record)
    return true
  }

  mutating func append(authority record: AnswerRecord) {
    authorities.append(record)
  }

  /// Adds an additional record for the latest answer, without duplicates.
  mutating func append(extra record: AnswerRecord) {
    guard seenExtras.insert(record, beside: extras.lazy.map(\.record)) else { return }
    extras.append(Extra(record: record, answer: max(0, answers.count - 1)))
  }

  /// Adds the aliases and addresses of a host name as additional records, up to the first name that already has its
  /// records. Resolving a name twice can choose different instances, and give the name two CNAME records.
  mutating func append(extraChain chain: [AnswerRecord], ttl: UInt32) {
    var owners: [String] = []
    for var record in chain {
      guard case .name(let name) = record.owner else { continue }
      let owner = name.description.lowercased()
      if resolvedNames.contains(owner) { break }
      owners.append(owner)
      record.ttl = ttl
      append(extra: record)
    }
    resolvedNames.formUnion(owners)
  }
}

/// Detects duplicate records: compares a few, hashes many.
private struct SeenRecords {
  private static let comparedCount = 8
  private var hashed: Set<AnswerRecord> = []

  mutating func removeAll() {
    if !hashed.isEmpty { hashed.removeAll(keepingCapacity: false) }
  }

  /// - Parameter present: all records so far.
  /// - Returns: false if the record is a duplicate.
  mutating func insert(_ record: AnswerRecord, beside present: some Collection<AnswerRecord>) -> Bool {
    if present.count < Self.comparedCount {
      return !present.contains(record)
    }
    if hashed.isEmpty { hashed = Set(present) }
    return hashed.insert(record).inserted
  }
}
