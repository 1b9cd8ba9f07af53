package import Model
package import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore

/// One key.
package struct KVGet: LastGoodQuery, DescribedQuery, NamespacedQuery {
  package typealias Reply = Row<KVEntry>?
  package static let method = "KVS.Get"
  package var key = ""

  package init() {}
  package init(key: String) { self.key = key }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Row<KVEntry>?> { state.kvEntry(key) }

  package func permission(_ reader: Reader) -> Permission? { .keyRead(key) }
  package func limit(_ reply: inout Row<KVEntry>?, to reader: Reader) -> Bool { false }

  package static let arguments = describe("structs.KeyRequest") { $0.field("Key", \.query.key) }
  package static func response(_ reply: Row<KVEntry>?) -> IndexedEntries { IndexedEntries(reply.map { [$0] } ?? []) }
  package static func reply(_ response: IndexedEntries) -> Row<KVEntry>? { response.value.first }
}

/// All keys under a prefix, with their values.
package struct KVList: LastGoodQuery, DescribedQuery, NamespacedQuery {
  package typealias Reply = Listing<Row<KVEntry>>
  package static let method = "KVS.List"
  package var prefix = ""

  package init() {}
  package init(prefix: String) { self.prefix = prefix }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Listing<Row<KVEntry>>> {
    state.kvEntries(prefix: prefix)
  }

  package func evaluate(_ state: StateSnapshot, for reader: Reader) -> LimitedResult<Listing<Row<KVEntry>>> {
    guard let visibility = reader.visibility(of: prefix, in: state) else { return LimitedResult(evaluate(state)) }
    return LimitedResult(state.kvEntries(prefix: prefix, visibility: visibility), isFiltered: !reader.isAnonymous)
  }

  package func permission(_ reader: Reader) -> Permission? { reader.listsKeysByPolicy ? .keyList(prefix) : nil }
  package func limit(_ reply: inout Listing<Row<KVEntry>>, to reader: Reader) -> Bool { false }

  package static func joined(_ parts: [Listing<Row<KVEntry>>]) -> Listing<Row<KVEntry>>? {
    Listing {
      var entries = parts.joined().makeIterator()
      return { entries.next() }
    }
  }

  package static let arguments = describe("structs.KeyRequest") { $0.field("Key", \.query.prefix) }
  package static func response(_ reply: Listing<Row<KVEntry>>) -> IndexedEntries { IndexedEntries(Array(reply)) }
  package static func reply(_ response: IndexedEntries) -> Listing<Row<KVEntry>> { Listing(response.value) }
}

/// The key names under a prefix, truncated after the first separator that follows it.
package struct KVKeys: LastGoodQuery, DescribedQuery, NamespacedQuery {
  package typealias Reply = Listing<String>
  package static let method = "KVS.ListKeys"
  package var prefix = ""
  /// "" for no truncation.
  package var separator = ""

  package init() {}
  package init(prefix: String, separator: String) {
    self.prefix = prefix
    self.separator = separator
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Listing<String>> {
    state.kvKeys(prefix: prefix, separator: separator)
  }

  package func evaluate(_ state: StateSnapshot, for reader: Reader) -> LimitedResult<Listing<String>> {
    guard let visibility = reader.visibility(of: prefix, in: state) else { return LimitedResult(evaluate(state)) }
    return LimitedResult(
      state.kvKeys(prefix: prefix, separator: separator, visibility: visibility), isFiltered: !reader.isAnonymous)
  }

  package func permission(_ reader: Reader) -> Permission? { reader.listsKeysByPolicy ? .keyList(prefix) : nil }
  package func limit(_ reply: inout Listing<String>, to reader: Reader) -> Bool { false }

  package static let arguments = describe("structs.KeyListRequest") {
    $0.field("Prefix", \.query.prefix)
    $0.field("Seperator", \.query.separator)
  }
  package static func response(_ reply: Listing<String>) -> IndexedKeys { IndexedKeys(Array(reply)) }
  package static func reply(_ response: IndexedKeys) -> Listing<String> { Listing(response.value) }
}

package typealias IndexedEntries = IndexedReply<EntriesContent>
package enum EntriesContent: IndexedContent {
  package typealias Value = [Row<KVEntry>]
  package static let schema = describe("structs.IndexedDirEntries", "Entries")
}

package typealias IndexedKeys = IndexedReply<KeysContent>
package enum KeysContent: IndexedContent {
  package typealias Value = [String]
  package static let schema = describe("structs.IndexedKeyList", "Keys")
}

extension Reader {
  /// Which keys under `prefix` the token may read; nil if it may read all of them.
  fileprivate func visibility(of prefix: String, in state: StateSnapshot) -> KeyVisibility? {
    if isUnlimited { return nil }
    return state.hidesKeys(prefix: prefix, from: keyVisibility) ? keyVisibility : nil
  }

  package var keyVisibility: KeyVisibility {
    KeyVisibility(allows: { self.allows(.keyRead($0)) }, allowsAll: { self.allowsReadingKeys(under: $0) })
  }
}

extension KVEntry: Guarded {
  package func isVisible(to reader: Reader) -> Bool { reader.allows(.keyRead(key)) }
}
