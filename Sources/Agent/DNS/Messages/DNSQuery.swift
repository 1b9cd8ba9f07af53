/// The client's OPT record (RFC 6891).
package struct DNSExtension: Hashable, Sendable {
  /// Maximum UDP payload that the client accepts, in bytes.
  package var payloadSize: UInt16
  package var version: UInt8
  /// The client wants DNSSEC records; copied to the response (RFC 3225).
  package var wantsSecurity: Bool
  package var clientSubnet: DNSClientSubnet?

  package init(
    payloadSize: UInt16, version: UInt8 = 0, wantsSecurity: Bool = false, clientSubnet: DNSClientSubnet? = nil
  ) {
    self.payloadSize = payloadSize
    self.version = version
    self.wantsSecurity = wantsSecurity
    self.clientSubnet = clientSubnet
  }
}

/// The subnet of the client behind a resolver (RFC 7871).
package struct DNSClientSubnet: Hashable, Sendable {
  /// 8 in the option list of OPT.
  package static let optionCode: UInt16 = 8

  /// The address with all bits after the prefix zero.
  package var address: DNSAddress
  /// Length of the prefix in bits.
  package var sourcePrefix: UInt8

  package init(address: DNSAddress, sourcePrefix: UInt8) {
    self.address = address
    self.sourcePrefix = sourcePrefix
  }

  /// Parses the option's data; nil if family, length and address are inconsistent.
  init?(option: [UInt8]) {
    guard option.count >= 4, option[0] == 0 else { return nil }
    let prefix = option[2]
    let octets = option[4...]
    guard octets.count == (Int(prefix) + 7) / 8 else { return nil }
    let size = option[1] == 1 ? 4 : 16
    guard (1...2).contains(option[1]), octets.count <= size else { return nil }
    address = DNSAddress(bytes: Array(octets) + repeatElement(0, count: size - octets.count))
    sourcePrefix = prefix
  }

  /// The option's data for a response; `scope` is the prefix length for which the response is valid (0: all clients).
  func option(scope: UInt8) -> [UInt8] {
    let head: [UInt8] = [0, address.recordType == .a ? 1 : 2, sourcePrefix, scope]
    return head + address.bytes.prefix((Int(sourcePrefix) + 7) / 8)
  }
}

/// A received query: one question and an optional OPT record.
package struct DNSQuery: Hashable, Sendable {
  package var id: UInt16
  package var flags: DNSFlags
  package var question: DNSQuestion
  package var `extension`: DNSExtension?

  package init(id: UInt16, flags: DNSFlags, question: DNSQuestion, extension: DNSExtension? = nil) {
    self.id = id
    self.flags = flags
    self.question = question
    self.extension = `extension`
  }

  /// The query as a message.
  package func encoded() -> [UInt8] {
    var writer = DNSMessageWriter()
    writer.begin(id: id, flags: flags)
    // Both always fit into the message.
    _ = writer.writeQuestion(question)
    if let ext = `extension` {
      _ = writer.writeExtension(ext, payloadSize: ext.payloadSize, responseCode: .noError)
    }
    return Array(writer.bytes)
  }
}

/// A parsed request.
package enum DNSRequest: Hashable, Sendable {
  case query(DNSQuery)
  /// Not to be answered: an incomplete header, or a response.
  case ignore
  /// Answered with only a header and this response code: FORMERR or NOTIMP.
  case refuse(id: UInt16, flags: DNSFlags, DNSResponseCode)

  /// Maximum record counts in a query; no well-behaved client exceeds them.
  private static let recordMax: (answers: UInt16, authority: UInt16, additional: UInt16) = (1, 1, 2)

  package init(_ bytes: UnsafeRawBufferPointer) {
    var reader = DNSMessageReader(bytes)
    guard let header = try? reader.readHeader(), !header.flags.contains(.response) else {
      self = .ignore
      return
    }
    guard header.flags.opcode == 0 else {
      self = .refuse(id: header.id, flags: header.flags, .notImplemented)
      return
    }
    let refusal = DNSRequest.refuse(id: header.id, flags: header.flags, .formatError)
    let limit = Self.recordMax
    guard
      header.questionCount == 1, header.answerCount <= limit.answers, header.authorityCount <= limit.authority,
      header.additionalCount <= limit.additional
    else {
      self = refusal
      return
    }
    do throws(DNSMessageError) {
      let question = try reader.readQuestion()
      for _ in 0..<header.answerCount + header.authorityCount { try reader.skipRecord() }
      var found: DNSExtension?
      for _ in 0..<header.additionalCount {
        guard let ext = try Self.readExtension(&reader) else { continue }
        // More than one OPT is an error (RFC 6891, section 6.1.1).
        guard found == nil else {
          self = refusal
          return
        }
        found = ext
      }
      self = .query(DNSQuery(id: header.id, flags: header.flags, question: question, extension: found))
    } catch {
      self = refusal
    }
  }

  /// Reads one record; nil if it is not OPT.
  private static func readExtension(_ reader: inout DNSMessageReader) throws(DNSMessageError) -> DNSExtension? {
    let start = reader.offset
    let name = try reader.readName()
    guard try reader.readUInt16() == DNSRecordType.opt.rawValue else {
      try reader.skip(6)
      try reader.skip(Int(try reader.readUInt16()))
      return nil
    }
    guard name.isRoot else { throw .invalidData(type: DNSRecordType.opt.rawValue, offset: start) }
    let payloadSize = try reader.readUInt16()
    _ = try reader.readByte()  // the upper bits of a response code, meaningless in a query
    let version = try reader.readByte()
    let wantsSecurity = try reader.readUInt16() & 0x8000 != 0
    let end = Int(try reader.readUInt16()) + reader.offset
    guard end <= reader.bytes.count else { throw .truncated(offset: start) }
    var subnet: DNSClientSubnet?
    while reader.offset < end {
      let code = try reader.readUInt16()
      let data = try reader.readBytes(Int(try reader.readUInt16()))
      guard reader.offset <= end else { throw .invalidData(type: DNSRecordType.opt.rawValue, offset: start) }
      guard code == DNSClientSubnet.optionCode else { continue }
      guard let read = DNSClientSubnet(option: data) else {
        throw .invalidData(type: DNSRecordType.opt.rawValue, offset: start)
      }
      subnet = read
    }
    return DNSExtension(
      payloadSize: payloadSize, version: version, wantsSecurity: wantsSecurity, clientSubnet: subnet)
  }
}
