package import Model
package import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore

// How a client agent answers reads of keys in an outage.

extension KVEntry {
  /// The flags of a semaphore's keys, as all its clients set them.
  static let semaphoreFlags: UInt64 = 0xe0f6_9a2b_aa41_4de0

  /// Whether a client could conclude from the entry that it holds a lock. A semaphore lists its holders in a key
  /// without a session.
  fileprivate var showsLock: Bool { !session.isEmpty || flags == Self.semaphoreFlags || key.hasSuffix("/.lock") }
}

/// The query for the shortest of `prefixes` that covers a key.
private func listing(of key: String, among prefixes: [String]) -> KVList? {
  prefixes.filter { key.wireBytes.starts(with: $0.wireBytes) }.min { $0.utf8.count < $1.utf8.count }.map {
    KVList(prefix: $0)
  }
}

private func entries(of wide: any Sendable, under prefix: String) -> [Row<KVEntry>]? {
  (wide as? KVList.Reply)?.filter { $0.value.key.wireBytes.starts(with: prefix.wireBytes) }
}

// Swift treats two Unicode spellings of an accented letter as equal, but they are different keys.

extension KVGet {
  package static func == (a: KVGet, b: KVGet) -> Bool { a.key.utf8.elementsEqual(b.key.utf8) }
  package func category(for token: String) -> AnswerCategory? { .keys(key) }
  package static func isSafeWhenStale(_ reply: Row<KVEntry>?) -> Bool { reply?.value.showsLock != true }
  package func wider(keyPrefixes: [String]) -> (any CacheQuery)? { listing(of: key, among: keyPrefixes) }

  /// A key that is missing from the list may exist, but be hidden from the token.
  package func narrowed(_ wide: any Sendable, isPermitted: (Permission) -> Bool) -> Row<KVEntry>?? {
    let entry = (wide as? KVList.Reply)?.first { $0.value.key.utf8.elementsEqual(key.utf8) }
    return entry != nil || isPermitted(.keyRead(key)) ? .some(entry) : .none
  }
}

extension KVList {
  package static func == (a: KVList, b: KVList) -> Bool { a.prefix.utf8.elementsEqual(b.prefix.utf8) }
  package func category(for token: String) -> AnswerCategory? { .keys(prefix) }
  package static func isSafeWhenStale(_ reply: Listing<Row<KVEntry>>) -> Bool {
    !reply.contains(where: \.value.showsLock)
  }
  package func wider(keyPrefixes: [String]) -> (any CacheQuery)? { listing(of: prefix, among: keyPrefixes) }

  package func narrowed(_ wide: any Sendable, isPermitted: (Permission) -> Bool) -> Listing<Row<KVEntry>>? {
    entries(of: wide, under: prefix).map { Listing($0) }
  }
}

extension KVKeys {
  package static func == (a: KVKeys, b: KVKeys) -> Bool {
    a.prefix.utf8.elementsEqual(b.prefix.utf8) && a.separator.utf8.elementsEqual(b.separator.utf8)
  }
  package func category(for token: String) -> AnswerCategory? { .keys(prefix) }
  package func wider(keyPrefixes: [String]) -> (any CacheQuery)? { listing(of: prefix, among: keyPrefixes) }

  package func narrowed(_ wide: any Sendable, isPermitted: (Permission) -> Bool) -> Listing<String>? {
    var names: [[UInt8]] = []
    for entry in entries(of: wide, under: prefix) ?? [] {
      let key = Array(entry.value.key.utf8)
      let end = separator.isEmpty ? nil : key.dropFirst(prefix.utf8.count).firstRange(of: separator.utf8)?.upperBound
      let name = Array(key[..<(end ?? key.count)])
      if name != names.last { names.append(name) }
    }
    return Listing(names.map { String(decoding: $0, as: UTF8.self) })
  }
}
