// DNS messages (RFC 1035 and its successors): names, questions, records, and the writer for responses. Owns the wire format and
// its limits. Must not know the content of zones, sockets, or the catalog.

/// The type of a resource record or question. Types without a name here are passed through as opaque data.
package struct DNSRecordType: RawRepresentable, Hashable, Sendable, CustomStringConvertible {
  package let rawValue: UInt16
  package init(rawValue: UInt16) { self.rawValue = rawValue }

  package static let a = DNSRecordType(rawValue: 1)
  package static let ns = DNSRecordType(rawValue: 2)
  package static let cname = DNSRecordType(rawValue: 5)
  package static let soa = DNSRecordType(rawValue: 6)
  package static let ptr = DNSRecordType(rawValue: 12)
  package static let mx = DNSRecordType(rawValue: 15)
  package static let txt = DNSRecordType(rawValue: 16)
  package static let aaaa = DNSRecordType(rawValue: 28)
  package static let srv = DNSRecordType(rawValue: 33)
  /// The pseudo-record of EDNS (RFC 6891).
  package static let opt = DNSRecordType(rawValue: 41)
  package static let ixfr = DNSRecordType(rawValue: 251)
  package static let axfr = DNSRecordType(rawValue: 252)
  package static let any = DNSRecordType(rawValue: 255)

  private static let names: [UInt16: String] = [
    1: "A", 2: "NS", 5: "CNAME", 6: "SOA", 12: "PTR", 15: "MX", 16: "TXT", 28: "AAAA", 33: "SRV", 41: "OPT",
    251: "IXFR", 252: "AXFR", 255: "ANY",
  ]

  /// The mnemonic, or `TYPE123` (RFC 3597) for types without one here.
  package var description: String { Self.names[rawValue] ?? "TYPE\(rawValue)" }
}

/// The class of a record; for OPT the field holds a payload size instead.
package struct DNSClass: RawRepresentable, Hashable, Sendable {
  package let rawValue: UInt16
  package init(rawValue: UInt16) { self.rawValue = rawValue }

  package static let internet = DNSClass(rawValue: 1)
  package static let any = DNSClass(rawValue: 255)
}

/// The response code. Codes above 15 need EDNS.
package struct DNSResponseCode: RawRepresentable, Hashable, Sendable {
  package let rawValue: UInt16
  package init(rawValue: UInt16) { self.rawValue = rawValue }

  package static let noError = DNSResponseCode(rawValue: 0)
  package static let formatError = DNSResponseCode(rawValue: 1)
  package static let serverFailure = DNSResponseCode(rawValue: 2)
  package static let nameError = DNSResponseCode(rawValue: 3)
  package static let notImplemented = DNSResponseCode(rawValue: 4)
  package static let refused = DNSResponseCode(rawValue: 5)
  /// Unsupported EDNS version (RFC 6891, section 6.1.3).
  package static let badVersion = DNSResponseCode(rawValue: 16)
}

/// The flags of a header, including opcode and response code.
package struct DNSFlags: OptionSet, Hashable, Sendable {
  package let rawValue: UInt16
  package init(rawValue: UInt16) { self.rawValue = rawValue }

  package static let response = DNSFlags(rawValue: 0x8000)
  package static let authoritative = DNSFlags(rawValue: 0x0400)
  package static let truncated = DNSFlags(rawValue: 0x0200)
  package static let recursionDesired = DNSFlags(rawValue: 0x0100)
  package static let recursionAvailable = DNSFlags(rawValue: 0x0080)
  package static let checkingDisabled = DNSFlags(rawValue: 0x0010)

  private static let opcodeMask: UInt16 = 0x7800
  private static let responseCodeMask: UInt16 = 0x000F

  /// The opcode; 0 is a standard query.
  package var opcode: UInt8 { UInt8((rawValue & Self.opcodeMask) >> 11) }

  /// The lower four bits of the response code.
  package var responseCode: DNSResponseCode { DNSResponseCode(rawValue: rawValue & Self.responseCodeMask) }

  /// The same flags with another response code; bits beyond the lower four belong in OPT.
  package func with(_ code: DNSResponseCode) -> DNSFlags {
    DNSFlags(rawValue: rawValue & ~Self.responseCodeMask | code.rawValue & Self.responseCodeMask)
  }

  /// The flags that a response copies from its query: opcode, recursion desired and checking disabled.
  package var echoed: DNSFlags {
    DNSFlags(rawValue: rawValue & Self.opcodeMask)
      .union(.response)
      .union(intersection([.recursionDesired, .checkingDisabled]))
  }
}

/// The 12-byte header of a message.
package struct DNSHeader: Hashable, Sendable {
  package static let byteCount = 12

  package var id: UInt16
  package var flags: DNSFlags
  package var questionCount: UInt16 = 0
  package var answerCount: UInt16 = 0
  package var authorityCount: UInt16 = 0
  package var additionalCount: UInt16 = 0
}

/// Why a message or the text of a name is invalid.
package enum DNSMessageError: Error, Hashable, Sendable {
  /// The message ends within the field at `offset`.
  case truncated(offset: Int)
  /// A label of zero or more than 63 bytes, or of an unknown type.
  case invalidLabel(offset: Int)
  /// A name of more than 255 bytes.
  case nameTooLong(offset: Int)
  /// A compression pointer that does not point backwards, or too many of them.
  case invalidPointer(offset: Int)
  /// Data whose length does not fit its type.
  case invalidData(type: UInt16, offset: Int)
  /// The text is not a domain name.
  case invalidText(String)
}
