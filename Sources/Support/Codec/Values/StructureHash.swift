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

  private init(bytes: some Sequence<UInt8>) {
    var hash: UInt64 = 0xCBF2_9CE4_8422_2325
    for byte in bytes { hash = hash &* 0x100_0000_01B3 ^ UInt64(byte) }
    value = hash
  }

  private init(words: UInt64...) {
    self.init(bytes: words.lazy.flatMap { word in (0..<8).lazy.map { UInt8(truncatingIfNeeded: word >> ($0 * 8)) } })
  }

  public init(_ text: String) { self.init(bytes: text.wireBytes) }
  public init(_ number: Int) { self.init(words: UInt64(bitPattern: Int64(number))) }
  public init(_ number: UInt64) { self.init(words: number) }
  public init(_ number: Double) { self.init(words: number.bitPattern) }
  public init(_ flag: Bool) { self.init(bytes: [flag ? 1 : 0]) }
  /// The hash of a 32-bit integer, or of the bits of a float.
  private init(short number: UInt32) {
    self.init(bytes: (0..<4).lazy.map { UInt8(truncatingIfNeeded: number >> ($0 * 8)) })
  }

  public init(list: some Sequence<StructureHash>) {
    self = list.reduce(Self.nothing) { StructureHash(words: $0.value, $1.value) }
  }

  public init(map: some Sequence<(String, StructureHash)>) { self = Self.nothing.joined(with: map) }

  /// - Parameter type: the struct's name without its package; "" for an anonymous one.
  public init(_ type: String, _ fields: KeyValuePairs<String, StructureHash>) {
    self = StructureHash(type).joined(with: fields.lazy.map { ($0.key, $0.value) })
  }

  private func joined(with members: some Sequence<(String, StructureHash)>) -> StructureHash {
    let joined = members.reduce(value) { $0 ^ StructureHash(words: StructureHash($1.0).value, $1.1.value).value }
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
    let name = String(Value.schema.name.split(separator: ".").last ?? "")
    let fields = Value.schema.fields.filter { !except.contains($0.name) }
    let namespace = Self.hasNamespace(name) ? [("EnterpriseMeta", StructureHash("EnterpriseMeta", [:]))] : []
    self = withUnsafePointer(to: record) { record in
      let present = fields.filter { !$0.options.contains(.omitEmptyOnWire) || !$0.isEmpty(record) }
      return StructureHash(name).joined(with: present.map { ($0.name, StructureHash($0, of: record)) } + namespace)
    }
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
    case .records(let records): self.init(list: records.lazy.map { StructureHash($0) })
    case .recordMap(let members): self.init(map: members.lazy.map { name, record in (name, StructureHash(record)) })
    case .dynamic(let value): self.init(value)
    }
  }
}
