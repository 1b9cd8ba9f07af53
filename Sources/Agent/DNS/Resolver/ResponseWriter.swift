/// The transport of a query, which limits the size of the response.
enum DNSTransport {
  case datagram, stream
}

/// Writes drafts as messages and truncates them to the size limit.
struct ResponseWriter {
  /// UDP limit for clients without EDNS (RFC 1035, section 4.2.1).
  static let plainDatagramMax = 512
  /// Maximum payload of a datagram after the UDP and IPv6 headers.
  private static let datagramMax = 65_487
  /// Upper limit of records in such a datagram, regardless of the setting.
  private static let plainAnswerMax = 8
  /// Uncompressed size limit of such a datagram if records were omitted. Consul counts like this, so that forwarders may write
  /// the names uncompressed.
  private static let expandedMax = 505
  /// Maximum number of records in a response, on any transport.
  private static let answerMax = 4096

  let query: DNSQuery
  let transport: DNSTransport
  let configuration: ResolverConfiguration

  init(_ query: DNSQuery, _ transport: DNSTransport, _ configuration: ResolverConfiguration) {
    self.query = query
    self.transport = transport
    self.configuration = configuration
  }

  /// Maximum size of the message in bytes.
  var byteLimit: Int {
    switch transport {
    case .stream: DNSMessageWriter.byteMax
    case .datagram: min(max(Self.plainDatagramMax, Int(query.extension?.payloadSize ?? 0)), Self.datagramMax)
    }
  }

  private var isPlainDatagram: Bool { transport == .datagram && byteLimit == Self.plainDatagramMax }

  /// Maximum number of answers in the message.
  var answerLimit: Int {
    isPlainDatagram
      ? min(max(1, configuration.settings.udpAnswerLimit), Self.plainAnswerMax) : Self.answerMax
  }

  /// Writes the message into the writer.
  func write(
    _ draft: AnswerDraft, code: DNSResponseCode, flags: DNSFlags, dependsOnClient: Bool,
    to writer: inout DNSMessageWriter
  ) {
    let flags = query.flags.echoed.union(flags).with(code)
    var message = Message(query: query, draft: draft, code: code, flags: flags, limit: byteLimit)
    message.extension = query.extension
    message.extensionScope = dependsOnClient ? query.extension?.clientSubnet?.sourcePrefix ?? 0 : 0
    let all = draft.answers.count
    var count = min(all, answerLimit)
    // Drop metadata before any answer.
    message.hasMetadata = count == all
    if count < all, isPlainDatagram {
      var expanded = message
      expanded.extension = nil
      expanded.limit = Self.expandedMax
      writer.compresses = false
      count = max(1, expanded.write(upTo: count, to: &writer))
    }
    writer.compresses = !configuration.settings.disableCompression
    if !message.write(answers: count, to: &writer) {
      message.hasMetadata = false
      count = message.write(upTo: count, to: &writer)
    }
    // A response without any answer that fits must not look like a negative one.
    if count < all, count <= 0 || configuration.settings.enableTruncate {
      writer.set(flags.union(.truncated))
    }
  }

  /// One attempt at a message.
  private struct Message {
    let query: DNSQuery
    let draft: AnswerDraft
    let code: DNSResponseCode
    let flags: DNSFlags
    var limit: Int
    var `extension`: DNSExtension?
    var extensionScope: UInt8 = 0
    var hasMetadata = true

    /// Writes as many answers as fit, at most `most`.
    /// - Returns: the number of answers written; -1 if only the question fits.
    func write(upTo most: Int, to writer: inout DNSMessageWriter) -> Int {
      if write(answers: most, to: &writer) { return most }
      var fitting = -1
      var tooMany = most
      while tooMany - fitting > 1 {
        let middle = (fitting + tooMany) / 2
        if write(answers: middle, to: &writer) { fitting = middle } else { tooMany = middle }
      }
      _ = fitting < 0 ? begin(&writer) && writeExtension(to: &writer) : write(answers: fitting, to: &writer)
      return fitting
    }

    /// - Returns: false if it does not fit.
    func write(answers count: Int, to writer: inout DNSMessageWriter) -> Bool {
      guard begin(&writer) else { return false }
      for index in 0..<count {
        guard write(draft.answers[index], .answer, to: &writer) else { return false }
      }
      for record in draft.authorities {
        guard write(record, .authority, to: &writer) else { return false }
      }
      for extra in draft.extras where draft.answers.isEmpty || extra.answer < count {
        if extra.isMetadata && !hasMetadata { continue }
        guard write(extra.record, .additional, to: &writer) else { return false }
      }
      return writeExtension(to: &writer)
    }

    private func begin(_ writer: inout DNSMessageWriter) -> Bool {
      writer.begin(id: query.id, flags: flags, limit: limit)
      return writer.writeQuestion(query.question)
    }

    /// Every response to a query with OPT has one, even if truncated (RFC 6891, section 7).
    private func writeExtension(to writer: inout DNSMessageWriter) -> Bool {
      guard let request = `extension` else { return true }
      let size = max(UInt16(ResponseWriter.plainDatagramMax), request.payloadSize)
      return writer.writeExtension(
        request, payloadSize: size, responseCode: code, subnetScope: extensionScope, isStale: draft.isStale)
    }

    private func write(_ record: AnswerRecord, _ section: DNSMessageWriter.Section, to writer: inout DNSMessageWriter)
      -> Bool
    {
      writer.writeRecord(section, type: record.data.type, ttl: record.ttl) { writer in
        write(record.owner, to: &writer)
      } data: { writer in
        switch record.data {
        case .address(let address): writer.write(address)
        case .name(_, let name): write(name, to: &writer)
        case .service(let weight, let port, let target):
          writer.write(1 as UInt16) && writer.write(weight) && writer.write(port)
            && write(target, compressed: false, to: &writer)
        case .text(let text): writer.write(characterStrings: text)
        case .authority(let authority): writer.write(authority)
        }
      }
    }

    private func write(_ name: AnswerName, compressed: Bool = true, to writer: inout DNSMessageWriter) -> Bool {
      switch name {
      case .question: writer.write(query.question.name, compressed: compressed)
      case .name(let name): writer.write(name, compressed: compressed)
      case .labels(let text, let suffix): writer.write(labels: text, suffix: suffix, compressed: compressed)
      case .hexadecimal(let address, let suffix):
        writer.write(hexadecimal: address, suffix: suffix, compressed: compressed)
      }
    }
  }
}
