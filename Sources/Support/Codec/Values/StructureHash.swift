/// Consul's structure hashes (github.com/mitchellh/hashstructure, format 1). Clients present them to other agents, so
/// equal values must hash equally everywhere.
///
/// A scalar's hash is the 64-bit FNV-1 of its string or little-endian bytes. Members of structs and maps are combined
/// regardless of order, list elements in order.
public struct StructureHash: Equatable, Sendable {
  public let value: UInt64

  /// The hash of an empty list or map.
  private static let nothing = StructureHash(value: 0)
  /// The hash of a nil pointer.
  public static let none = StructureHash(0)

  private init(value: UInt64) { self.value = value }

  private static let offsetBasis: UInt64 = 0xCBF2_9CE4_8422_2325
  private static let prime: UInt64 = 0x100_0000_01B3

  private init(bytes: some Sequence<UInt8>) {
    var hash = Self.offsetBasis
    for byte in bytes { hash = hash &* Self.prime ^ UInt64(byte) }
    value = hash
  }

  /// - Parameter start: the hash of the bytes before the word.
  private init(word: UInt64, after start: UInt64 = offsetBasis) {
    var hash = start
    for place in 0..<8 { hash = hash &* Self.prime ^ (word &>> (place &* 8) & 0xFF) }
    value = hash
  }

  private init(pair first: StructureHash, _ second: StructureHash) {
    self.init(word: second.value, after: StructureHash(word: first.value).value)
  }

  public init(_ text: String) { self = text.withWireBytes { StructureHash(bytes: $0) } }
  public init(_ number: Int) { self.init(word: UInt64(bitPattern: Int64(number))) }
  public init(_ number: UInt64) { self.init(word: number) }
  public init(_ number: Double) { self.init(word: number.bitPattern) }
  public init(_ flag: Bool) { self.init(bytes: [flag ? 1 : 0]) }
  /// The hash of a 32-bit integer, or of the bits of a float.
  private init(short number: UInt32) {
    self.init(bytes: (0..<4).lazy.map { UInt8(truncatingIfNeeded: number >> ($0 * 8)) })
  }

  public init(list: some Sequence<StructureHash>) {
    self = list.reduce(Self.nothing) { StructureHash(pair: $0, $1) }
  }

  public init(map: some Sequence<(String, StructureHash)>) { self = Self.nothing.joined(with: map) }

  /// - Parameter type: the struct's name without its package; "" for an anonymous one.
  public init(_ type: String, _ fields: KeyValuePairs<String, StructureHash>) {
    self = StructureHash(type).joined(with: fields.lazy.map { ($0.key, $0.value) })
  }

  private func joined(with members: some Sequence<(String, StructureHash)>) -> StructureHash {
    let joined = members.reduce(value) { $0 ^ StructureHash(pair: StructureHash($1.0), $1.1).value }
    return StructureHash(value: joined)
  }

  /// Hexadecimal, without leading zeros.
  public var text: String { String(value, radix: 16) }
}

extension StructureHash {
  public init(_ texts: [String]) { self.init(list: texts.lazy.map { StructureHash($0) }) }

  public init(_ map: StringMap) { self.init(map: map.lazy.map { ($0.key, StructureHash($0.value)) }) }

  public init(_ map: DynamicMap) { self.init(Dynamic.object(map.members)) }

  /// Numbers are untyped, as in JSON.
  public init(_ value: Dynamic) {
    switch value {
    case .null: self = .none
    case .bool(let flag): self.init(flag)
    case .int(let number): self.init(Double(number))
    case .uint(let number): self.init(Double(number))
    case .double(let number): self.init(number)
    case .string(let text): self.init(text)
    case .array(let elements): self.init(list: elements.lazy.map { StructureHash($0) })
    case .object(let members): self.init(map: members.map { ($0.key, StructureHash($0.value)) })
    }
  }
}

/// Records whose schemas have the names of Consul's structures.
extension StructureHash {
  /// A field that MessagePack omits while it is unset does not count then either, so adding one changes no hash.
  ///
  /// - Parameter except: fields to ignore.
  public init<Value: Record>(_ record: Value, except: Set<String> = []) {
    self = Layout(like: record, except: except).hash(record)
  }

  /// What the hashes of all records of one type have in common. A list of records computes it once.
  private struct Layout {
    private let start: StructureHash
    private let fields: [Field]
    /// For each field, the hash of the first half of its pair of name and value.
    private let names: [UInt64]

    init<Value: Record>(like _: Value, except: Set<String> = []) {
      let name = String(Value.schema.name.split(separator: ".").last ?? "")
      start = StructureHash(name, hasNamespace(name) ? ["EnterpriseMeta": StructureHash("EnterpriseMeta", [:])] : [:])
      fields = Value.schema.fields.filter { !except.contains($0.name) }
      names = fields.map { StructureHash(word: StructureHash($0.name).value).value }
    }

    /// - Parameter record: of the type of the layout.
    func hash(_ record: some Record) -> StructureHash {
      withUnsafePointer(to: record) { record in
        var hash = start.value
        for place in fields.indices {
          if fields[place].options.contains(.omitEmptyOnWire), fields[place].isEmpty(record) { continue }
          hash ^= StructureHash(word: StructureHash(fields[place], of: record).value, after: names[place]).value
        }
        return StructureHash(value: hash)
      }
    }
  }

  /// - Parameter records: all of one type.
  private init(records: [any Record]) {
    guard let first = records.first else {
      self = .nothing
      return
    }
    let layout = Layout(like: first)
    self.init(list: records.lazy.map { layout.hash($0) })
  }

  /// Whether a struct embeds one for its namespace, which is empty outside Consul Enterprise.
  private static func hasNamespace(_ name: String) -> Bool {
    name.hasSuffix("ConfigEntry")
      || ["UpstreamConfig", "SourceIntention", "IngressService", "LinkedService"].contains(name)
  }

  /// Records that JSON omits when empty are pointers in Consul, and nil then.
  private init(_ field: Field, of record: UnsafeRawPointer) {
    let value = field.select(record)
    let place = record + field.offset
    switch value {
    case .record where field.options.contains(.omitEmpty) && field.isEmpty(record): self = .none
    case .uint(let number) where field.type == UInt32.self || field.type == UInt32?.self:
      self.init(short: UInt32(truncatingIfNeeded: number))
    case .double(let number) where field.type == Float.self: self.init(short: Float(number).bitPattern)
    // Filters see neither of these.
    case .absent where field.type == [UInt32].self:
      self.init(list: place.load(as: [UInt32].self).map { StructureHash(short: $0) })
    case .absent where field.type == Secret.self: self.init(place.load(as: Secret.self).revealed)
    default: self.init(value)
    }
  }

  private init(_ value: Selected) {
    switch value {
    case .absent: self = .none
    case .string(let text): self.init(text)
    case .int(let number): self.init(Int(number))
    case .uint(let number): self.init(number)
    case .double(let number): self.init(number)
    case .bool(let flag): self.init(flag)
    case .strings(let texts): self.init(texts)
    case .map(let map): self.init(map)
    case .lists(let lists): self.init(map: lists.lazy.map { ($0.key, StructureHash($0.value)) })
    case .record(let record): self.init(record)
    case .records(let records): self.init(records: records)
    case .recordMap(let members): self.init(map: members.lazy.map { name, record in (name, StructureHash(record)) })
    case .dynamic(let value): self.init(value)
    }
  }
}
