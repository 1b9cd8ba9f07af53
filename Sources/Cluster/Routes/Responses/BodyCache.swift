import Model
import NIOCore

/// A response element that depends only on rows. Rows are immutable, so the same rows always encode to the same bytes.
package protocol CacheableElement: Sendable {
  func forEachRow(_ body: (any AnyObject & Sendable) -> Void)
}

extension Row: CacheableElement {
  package func forEachRow(_ body: (any AnyObject & Sendable) -> Void) { body(self) }
}

/// How rows are encoded.
package struct BodyFormat: Hashable {
  package enum View: Hashable {
    /// Each row as its record.
    case records
    /// Instances as `Node`, `Service` and `Checks`.
    case health
    /// Instances as the catalog lists them, node and service in one object.
    case catalog
    /// Services as members of one object, with their tags.
    case tags
  }

  package var view: View
  var isPretty: Bool
  package var acceptsGzip: Bool
}

/// Encoded response bodies, keyed by their rows. Many clients query the same few services, and a change to one service
/// leaves the other responses valid.
///
/// No invalidation is needed: an entry retains its rows, so their identities cannot be reused, and a changed row yields
/// a different key. Entries unused for two generations are dropped.
package struct BodyCache: Sendable {
  package struct Body: Sendable {
    package var bytes: ByteBuffer
    var isCompressed: Bool
  }

  package struct Key: Hashable, Sendable {
    package let format: BodyFormat
    private let rows: [ObjectIdentifier]
    /// A precomputed hash of the rows: there may be 100,000, and the key is looked up several times.
    package let digest: Int

    package init(_ format: BodyFormat, _ rows: [some CacheableElement]) {
      self.format = format
      var identities: [ObjectIdentifier] = []
      identities.reserveCapacity(rows.count)
      for row in rows { row.forEachRow { identities.append(ObjectIdentifier($0)) } }
      self.rows = identities
      var hasher = Hasher()
      identities.withUnsafeBytes { hasher.combine(bytes: $0) }
      digest = hasher.finalize()
    }

    package static func == (a: Key, b: Key) -> Bool { a.digest == b.digest && a.format == b.format && a.rows == b.rows }

    package func hash(into hasher: inout Hasher) {
      hasher.combine(format)
      hasher.combine(digest)
    }
  }

  private struct Entry {
    let body: Body
    /// Retained so that the identities in the key are not reused.
    let rows: [any AnyObject & Sendable]

    /// Bytes of the body, the key and the references.
    var size: Int { body.bytes.readableBytes + rows.count * 24 }
  }

  /// Entries that were last used at about the same time.
  private struct Generation {
    var entries: [Key: Entry] = [:]
    var size = 0
  }

  private let limit: Int
  private let largest: Int
  private var young = Generation()
  private var old = Generation()

  /// - Parameters:
  ///   - limit: bytes of all entries together.
  ///   - largest: bytes of one entry; a larger one would evict too many others.
  init(limit: Int, largest: Int) {
    self.limit = limit
    self.largest = largest
  }

  package var isEmpty: Bool { young.entries.isEmpty && old.entries.isEmpty }

  package mutating func find(_ key: Key) -> Body? {
    if let entry = young.entries[key] { return entry.body }
    guard let entry = old.entries.removeValue(forKey: key) else { return nil }
    old.size -= entry.size
    insert(entry, key)
    return entry.body
  }

  /// Stores a body, unless it is too large.
  package mutating func store(_ body: Body, _ key: Key, _ rows: [some CacheableElement]) {
    var held: [any AnyObject & Sendable] = []
    held.reserveCapacity(rows.count)
    for row in rows { row.forEachRow { held.append($0) } }
    let entry = Entry(body: body, rows: held)
    if entry.size <= largest { insert(entry, key) }
  }

  /// Starts a new generation and drops the oldest.
  package mutating func age() {
    old = young
    young = Generation()
  }

  private mutating func insert(_ entry: Entry, _ key: Key) {
    if young.size > 0, young.size + entry.size > limit / 2 { age() }
    if old.size + young.size + entry.size > limit { old = Generation() }
    young.size += entry.size
    if let replaced = young.entries.updateValue(entry, forKey: key) { young.size -= replaced.size }
  }
}
