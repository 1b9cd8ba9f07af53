/// A parsed resource record. Responses are built without this type: see ``DNSMessageWriter``.
package struct DNSRecord: Hashable, Sendable {
  package var name: DNSName
  package var type: DNSRecordType
  /// For OPT: the payload size.
  package var `class`: DNSClass
  /// Seconds; for OPT: upper bits of the response code, version and flags.
  package var ttl: UInt32
  package var data: DNSRecordData

  package init(
    name: DNSName, type: DNSRecordType, class: DNSClass = .internet, ttl: UInt32 = 0, data: DNSRecordData
  ) {
    self.name = name
    self.type = type
    self.class = `class`
    self.ttl = ttl
    self.data = data
  }
}

/// The data of a record, with the names in it decompressed.
package enum DNSRecordData: Hashable, Sendable {
  case address(DNSAddress)
  /// CNAME, NS and PTR.
  case name(DNSName)
  case service(priority: UInt16, weight: UInt16, port: UInt16, target: DNSName)
  case mail(preference: UInt16, exchange: DNSName)
  case authority(DNSAuthority)
  /// The character strings of TXT.
  case text([[UInt8]])
  /// Raw data of all other types.
  case opaque([UInt8])
}

/// The data of SOA; durations in seconds (RFC 1035, section 3.3.13).
package struct DNSAuthority: Hashable, Sendable {
  package var nameServer: DNSName
  package var mailbox: DNSName
  package var serial: UInt32
  package var refresh: UInt32
  package var retry: UInt32
  package var expire: UInt32
  /// How long a negative response may be cached (RFC 2308).
  package var minimumTTL: UInt32
}

extension DNSMessageReader {
  package mutating func readRecord() throws(DNSMessageError) -> DNSRecord {
    let name = try readName()
    let type = DNSRecordType(rawValue: try readUInt16())
    let recordClass = DNSClass(rawValue: try readUInt16())
    let ttl = try readUInt32()
    let length = Int(try readUInt16())
    guard length <= remaining else { throw .truncated(offset: offset) }
    let start = offset
    let data = try readData(of: type, length: length)
    guard offset == start + length else { throw .invalidData(type: type.rawValue, offset: start) }
    return DNSRecord(name: name, type: type, class: recordClass, ttl: ttl, data: data)
  }

  private mutating func readData(of type: DNSRecordType, length: Int) throws(DNSMessageError) -> DNSRecordData {
    let start = offset
    switch type {
    case .a:
      guard length == 4 else { throw .invalidData(type: type.rawValue, offset: start) }
      return .address(.v4(try readUInt32()))
    case .aaaa:
      guard length == 16 else { throw .invalidData(type: type.rawValue, offset: start) }
      let words = (try readUInt32(), try readUInt32(), try readUInt32(), try readUInt32())
      return .address(.v6(UInt64(words.0) << 32 | UInt64(words.1), UInt64(words.2) << 32 | UInt64(words.3)))
    case .cname, .ns, .ptr:
      return .name(try readName())
    case .srv:
      return .service(
        priority: try readUInt16(), weight: try readUInt16(), port: try readUInt16(), target: try readName())
    case .mx:
      return .mail(preference: try readUInt16(), exchange: try readName())
    case .soa:
      return .authority(
        DNSAuthority(
          nameServer: try readName(), mailbox: try readName(), serial: try readUInt32(), refresh: try readUInt32(),
          retry: try readUInt32(), expire: try readUInt32(), minimumTTL: try readUInt32()))
    case .txt:
      var strings: [[UInt8]] = []
      while offset < start + length { strings.append(try readBytes(Int(try readByte()))) }
      return .text(strings)
    default:
      return .opaque(try readBytes(length))
    }
  }
}

/// A parsed message.
package struct DNSMessage: Hashable, Sendable {
  package var header: DNSHeader
  package var questions: [DNSQuestion] = []
  package var answers: [DNSRecord] = []
  package var authorities: [DNSRecord] = []
  package var additionals: [DNSRecord] = []

  /// Parses a message. An excessive record count fails at the first missing record; no memory is allocated for counts.
  package init(_ bytes: UnsafeRawBufferPointer) throws(DNSMessageError) {
    var reader = DNSMessageReader(bytes)
    header = try reader.readHeader()
    for _ in 0..<header.questionCount { questions.append(try reader.readQuestion()) }
    for _ in 0..<header.answerCount { answers.append(try reader.readRecord()) }
    for _ in 0..<header.authorityCount { authorities.append(try reader.readRecord()) }
    for _ in 0..<header.additionalCount { additionals.append(try reader.readRecord()) }
  }

  package init(_ bytes: some Collection<UInt8>) throws(DNSMessageError) {
    let copy = Array(bytes)
    let result = copy.withUnsafeBytes { raw -> Result<DNSMessage, DNSMessageError> in
      do throws(DNSMessageError) { return .success(try DNSMessage(raw)) } catch { return .failure(error) }
    }
    self = try result.get()
  }
}
