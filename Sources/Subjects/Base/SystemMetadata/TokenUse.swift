package import Model
package import ProconsulStore

/// The last use of a token.
package struct TokenUse: Record {
  /// The prefix of the observation's key. The accessor ID follows it, in lower case.
  package static let keyPrefix = "token-use/"

  package var accessorID = ""
  /// The start of the hour in which the token was used.
  package var hour = Timestamp()
  /// The agent that received the request; "" if only a server has seen the token.
  package var agent = ""
  package var datacenter = ""
  package init() {}

  package static let schema = Schema<TokenUse>("TokenUse") {
    $0.field("AccessorID", \.accessorID)
    $0.field("LastUsed", \.hour)
    $0.field("Agent", \.agent)
    $0.field("Datacenter", \.datacenter)
  }
}

/// A row of the table of last uses. The log and snapshots carry it as an entry of the system metadata, since Consul
/// would reject a snapshot with a record type that it does not know.
final class TokenUseRow: Sendable {
  static let metadataPrefix = ObservationUpdate.keyPrefix + TokenUse.keyPrefix

  let use: TokenUse
  private let index: UInt64

  /// Returns nil for any entry that the row could not reproduce exactly, such as a use with fields from a later
  /// release.
  init?(_ entry: SystemMetadataEntry) {
    guard entry.key.hasPrefix(Self.metadataPrefix), case .success(let bytes) = Base64.decode(entry.value.revealed),
      let use = try? TokenUse(messagePack: bytes)
    else { return nil }
    self.use = use
    index = entry.modifyIndex
    guard metadataEntry == entry else { return nil }
  }

  var metadataEntry: SystemMetadataEntry {
    SystemMetadataEntry(
      observation: TokenUse.keyPrefix + use.accessorID.folded, value: Base64.encode(use.messagePack), index: index)
  }

  /// Converts an observation's key to the key in this table; nil for observations of other kinds.
  static func key(ofObservation key: String) -> Key? {
    key.hasPrefix(TokenUse.keyPrefix) ? .of(String(key.dropFirst(TokenUse.keyPrefix.count))) : nil
  }
}

extension StateSnapshot {
  package func lastUse(ofToken accessorID: String) -> TokenUse? { tables.tokenUses[.of(accessorID)]?.use }

  /// The last uses in the order of their accessor IDs, beginning with `start`.
  package func lastUses(from start: String) -> some Sequence<TokenUse> {
    tables.tokenUses.rows.values(from: .of(start)).lazy.map(\.use)
  }
}

extension Tables {
  var tokenUses: Table<TokenUseRow> {
    _read { yield self[shared: Schemas.tokenUses] }
    _modify { yield &self[shared: Schemas.tokenUses] }
  }
}

extension Schemas {
  static let tokenUses = TableKey<TokenUseRow>(primary: { .of($0.use.accessorID) })
}
