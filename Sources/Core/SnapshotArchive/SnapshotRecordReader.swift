import Model

/// Splits a state stream, received in pieces of any size, into records, without decoding their content.
package struct SnapshotRecordReader {
  package struct Problem: Error, CustomStringConvertible {
    package let description: String
  }

  /// One record, or the header of the stream.
  package struct Element {
    /// Nil for the header.
    package let type: UInt8?
    /// A MessagePack value.
    package let value: UnsafeRawBufferPointer
    /// Bytes of value and type.
    package let size: Int
  }

  private var buffer: [UInt8] = []
  private var hasHeader = false
  /// Offset of the buffer in the stream.
  private var offset = 0
  /// Decoding is not retried before this many bytes have arrived, so that a large record is not restarted with every piece.
  private var wanted = 1

  package init() {}

  /// A reader for the records of a namespace, which have no header.
  package static var withoutHeader: Self {
    var reader = Self()
    reader.hasHeader = true
    return reader
  }

  /// Reads the next bytes and passes every complete element to `body`.
  package mutating func consume(
    _ bytes: UnsafeRawBufferPointer, _ body: (Element) throws -> Void
  ) throws {
    buffer.append(contentsOf: bytes)
    if buffer.count >= wanted { try read(isEnd: false, body) }
  }

  /// - Throws: `Problem` if the stream ends within an element or before the header.
  package mutating func finish(_ body: (Element) throws -> Void) throws {
    try read(isEnd: true, body)
    if !hasHeader { throw Problem(description: "the state ends before its header") }
  }

  private mutating func read(isEnd: Bool, _ body: (Element) throws -> Void) throws {
    let pending = buffer
    var done = 0
    try pending.withUnsafeBytes { bytes in
      while done < bytes.count {
        let prefix = hasHeader ? 1 : 0
        var reader = MessagePackReader(UnsafeRawBufferPointer(rebasing: bytes[(done + prefix)...]))
        do throws(MessagePackError) {
          try reader.skip()
        } catch {
          switch error {
          case .incomplete where !isEnd, .impossibleCount where !isEnd: return
          default: throw Problem(description: "the record at byte \(offset + done) does not decode: \(error)")
          }
        }
        let value = UnsafeRawBufferPointer(rebasing: bytes[(done + prefix)..<(done + prefix + reader.offset)])
        try body(Element(type: hasHeader ? bytes[done] : nil, value: value, size: prefix + reader.offset))
        done += prefix + reader.offset
        hasHeader = true
      }
    }
    buffer.removeFirst(done)
    offset += done
    wanted = max(1, buffer.count * 2)
  }

  /// Consul's name for the records of a type.
  package static func name(ofType type: UInt8) -> String { names[type] ?? "Unknown(\(type))" }

  private static let names: [UInt8: String] = [
    0: "Register", 1: "Deregister", 2: "KVS", 3: "Session", 4: "DeprecatedACL", 5: "Tombstone",
    6: "CoordinateBatchUpdate", 7: "PreparedQuery", 8: "Txn", 9: "Autopilot", 10: "Area", 11: "ACLBootstrap",
    12: "Intention", 13: "ConnectCA", 14: "ConnectCAProviderState", 15: "ConnectCAConfig", 16: "Index",
    17: "ACLTokenSet", 18: "ACLTokenDelete", 19: "ACLPolicySet", 20: "ACLPolicyDelete", 21: "ConnectCALeafRequest",
    22: "ConfigEntry", 23: "ACLRoleSet", 24: "ACLRoleDelete", 25: "ACLBindingRuleSet", 26: "ACLBindingRuleDelete",
    27: "ACLAuthMethodSet", 28: "ACLAuthMethodDelete", 29: "ChunkingState", 30: "FederationState",
    31: "SystemMetadata", 32: "ServiceVirtualIP", 33: "FreeVirtualIP", 34: "KindServiceNames", 35: "Peering",
    36: "PeeringDelete", 37: "PeeringTerminateByID", 38: "PeeringTrustBundle", 39: "PeeringTrustBundleDelete",
    40: "PeeringSecret", 41: "RaftLogVerifierCheckpoint", 42: "ResourceOperation", 43: "UpdateVirtualIP",
    58: "Partition", 59: "NamespaceContents", 60: "Namespace",
  ]
}
