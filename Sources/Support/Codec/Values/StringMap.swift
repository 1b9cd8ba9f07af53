import Basics

/// A small string map sorted by the bytes of its keys, for metadata and tagged addresses. At typical sizes it takes a
/// third of the memory of a dictionary, and it is already in JSON's order.
public struct StringMap: Sendable, Hashable, Sequence {
  public struct Entry: Sendable, Hashable {
    public let key: String
    public let value: String
  }

  /// Nil if the map is unset, which is `null` in JSON and nil in MessagePack.
  private var storage: [Entry]?

  public private(set) var entries: [Entry] {
    get { storage ?? [] }
    set { storage = newValue }
  }

  public init() {}

  public init(_ pairs: some Sequence<(key: String, value: String)>) {
    self.init(unsorted: pairs.map { Entry(key: $0.key, value: $0.value) })
  }

  /// Takes entries in any order; the last duplicate wins. Faster than inserting them one by one, which is quadratic.
  private init(unsorted entries: [Entry]) {
    if zip(entries, entries.dropFirst()).allSatisfy({ bytewiseLess($0.key, $1.key) }) {
      storage = entries
      return
    }
    // Sorting is stable: the last one of each key stays the last.
    let sorted = entries.sorted { bytewiseLess($0.key, $1.key) }
    storage = sorted.indices
      .filter { $0 + 1 == sorted.count || bytewiseLess(sorted[$0].key, sorted[$0 + 1].key) }
      .map { sorted[$0] }
  }

  public var isEmpty: Bool { entries.isEmpty }
  public var count: Int { entries.count }
  public var keys: [String] { entries.map(\.key) }
  public func makeIterator() -> IndexingIterator<[Entry]> { entries.makeIterator() }

  public subscript(key: String) -> String? {
    get {
      let place = place(of: key)
      return isKey(key, at: place) ? entries[place].value : nil
    }
    set {
      let place = place(of: key)
      let exists = isKey(key, at: place)
      // Through `storage`, which is changed in place; `entries` would be copied each time.
      if let newValue {
        let entry = Entry(key: key, value: newValue)
        if storage == nil { storage = [] }
        if exists { storage?[place] = entry } else { storage?.insert(entry, at: place) }
      } else if exists {
        storage?.remove(at: place)
      }
    }
  }

  /// Whether the entry at `place(of: key)` has this key. Compares bytes, because canonically equivalent strings are
  /// different keys.
  private func isKey(_ key: String, at place: Int) -> Bool {
    place < entries.count && !bytewiseLess(key, entries[place].key)
  }

  /// The first index whose key is not below `key`.
  private func place(of key: String) -> Int {
    entries.partitionPoint { !bytewiseLess($0.key, key) }
  }

  /// An unset map equals an empty one.
  public static func == (a: StringMap, b: StringMap) -> Bool { a.entries == b.entries }
  public func hash(into hasher: inout Hasher) { hasher.combine(entries) }

  /// Whether the map is unset.
  public var isNil: Bool { storage == nil }

  /// The same map, empty instead of unset.
  public var present: StringMap { isNil ? [:] : self }

  /// Whether every entry of `other` is here, too.
  public func contains(all other: StringMap) -> Bool { other.allSatisfy { self[$0.key] == $0.value } }
}

extension StringMap: ExpressibleByDictionaryLiteral {
  public init(dictionaryLiteral elements: (String, String)...) {
    self.init(elements.map { (key: $0.0, value: $0.1) })
  }
}

extension StringMap: FieldValue {
  public var isEmptyValue: Bool { entries.isEmpty }
  public func encodeJSON(_ writer: inout JSONWriter, _ options: FieldOptions) {
    if storage == nil || (isEmpty && options.contains(.nullWhenEmpty)) { return writer.null() }
    writer.beginObject()
    for entry in entries {
      writer.member(entry.key)
      writer.string(entry.value)
    }
    writer.endObject()
  }
  public func encode(_ writer: inout MessagePackWriter) {
    if isNil { return writer.null() }
    writer.mapHeader(entries.count)
    for entry in entries {
      writer.string(entry.key)
      writer.string(entry.value)
    }
  }
  public init(from reader: inout MessagePackReader) throws(MessagePackError) {
    guard let count = try reader.mapHeader() else {
      self.init()
      return
    }
    var entries: [Entry] = []
    entries.reserveCapacity(Swift.min(count, 1024))
    for _ in 0..<count { entries.append(Entry(key: try reader.string(), value: try reader.string())) }
    self.init(unsorted: entries)
  }
  public init(from value: Dynamic, _ context: DecodingContext) throws(DecodingError) {
    switch value.unwrappedBlock(context) {
    case .null: self.init()
    case .object(let members):
      var entries: [Entry] = []
      entries.reserveCapacity(members.count)
      for (key, value) in members {
        entries.append(Entry(key: key, value: try String(from: value, context.member(key))))
      }
      self.init(unsorted: entries)
    default: throw context.mismatch(value, expected: "map[string]string")
    }
  }
  public var selected: Selected { .map(self) }
  public static var shape: Shape { .map }
}
