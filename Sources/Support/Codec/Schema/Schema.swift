/// # Codec
///
/// Serialization, and the value types that records are built from (`Values/`). A `Record` lists its fields once, in a
/// `Schema` (`Schema/`); JSON and MessagePack (`Formats/`), Protocol Buffers (`Protobuf/`), the decoding of
/// configuration and the selectors of the filter language (`Filter/`) are derived from that list. `Interpolation/`
/// evaluates `${…}` templates. The records themselves are in `Model`. This module knows no sockets, storage or
/// requests.

/// A value with a fixed list of named fields.
///
/// Fields are stored properties; the schema addresses them by their offset, so encoders walk a record in place, without
/// copying it and without reflection.
public protocol Record: FieldValue, Equatable, Filterable {
  init()
  static var schema: Schema<Self> { get }
}

/// How a field differs from the plain form (always written, under its own name).
public struct FieldOptions: OptionSet, Sendable {
  public let rawValue: UInt16
  public init(rawValue: UInt16) { self.rawValue = rawValue }

  /// Left out of JSON when it holds its zero value.
  public static let omitEmpty = FieldOptions(rawValue: 1 << 0)
  /// Never part of JSON output.
  public static let hiddenInJSON = FieldOptions(rawValue: 1 << 1)
  /// Only in MessagePack: neither written to nor read from JSON.
  public static let onlyOnWire: FieldOptions = [.hiddenInJSON, .notSelectable, FieldOptions(rawValue: 1 << 10)]
  /// Not part of MessagePack.
  public static let notOnWire = FieldOptions(rawValue: 1 << 2)
  /// Left out of MessagePack when it holds its zero value.
  public static let omitEmptyOnWire = FieldOptions(rawValue: 1 << 3)
  /// A duration that is a string in JSON (`"10s"`); others are integer nanoseconds.
  public static let durationText = FieldOptions(rawValue: 1 << 4)
  /// An empty list or map that JSON shows as `null` instead of `[]` or `{}`.
  public static let nullWhenEmpty = FieldOptions(rawValue: 1 << 5)
  /// Set by the server: ignored in input.
  public static let readOnly = FieldOptions(rawValue: 1 << 6)
  /// Only part of input and wire formats: input may set it, JSON output never shows it.
  public static let secret: FieldOptions = [.hiddenInJSON]
  /// The filter language does not know the field.
  public static let notSelectable = FieldOptions(rawValue: 1 << 7)
  /// Empty lists at any depth inside this field are `null` in JSON.
  public static let nullLists = FieldOptions(rawValue: 1 << 8)
  /// An empty list or map is encoded as such in MessagePack, not as nil: Consul's agents pass the difference on to
  /// JSON.
  public static let neverNil = FieldOptions(rawValue: 1 << 9)
  /// A field that other software would skip, and then misread the record. The field is omitted while it has its zero
  /// value. Writers report when they encode a value, and readers that have not opted in treat it as an unknown field.
  public static let optIn: FieldOptions = [.omitEmpty, .omitEmptyOnWire, FieldOptions(rawValue: 1 << 11)]
  /// Like `optIn`, but JSON shows the zero value too if its writer `showsZeroOptInFields`.
  public static let optInShown: FieldOptions = [.optIn, FieldOptions(rawValue: 1 << 12)]
  /// In a request, unknown fields of the record in this field are skipped, as Consul skips them.
  package static let skipsUnknown = FieldOptions(rawValue: 1 << 13)
}

/// One field of a record type: its names, its offset and the operations of its type.
public struct Field: Sendable {
  /// The API's name, in CamelCase.
  public let name: String
  public package(set) var options: FieldOptions
  /// Other names that input may use.
  public package(set) var aliases: [String]
  private let wireName: String
  /// `"Name":` as JSON writes it, escaped and quoted once.
  let jsonKey: [UInt8]
  /// The name as MessagePack writes it, header included.
  let wireKey: [UInt8]
  let offset: Int
  let type: any FieldValue.Type
  let operations: FieldOperations.Type

  init(
    _ name: String, wireName: String, _ options: FieldOptions, aliases: [String], offset: Int,
    _ type: any FieldValue.Type, _ operations: FieldOperations.Type
  ) {
    self.name = name
    self.wireName = wireName
    self.options = options
    self.aliases = aliases
    self.offset = offset
    self.type = type
    self.operations = operations
    var key = JSONWriter(capacity: name.utf8.count + 3)
    key.key(name)
    jsonKey = key.finish()
    var wire = MessagePackWriter()
    wire.string(wireName)
    wireKey = wire.bytes
  }

  /// The same field in an outer record that embeds this field's record at offset `distance` and adds `prefix` to its
  /// names.
  func moved(by distance: Int, prefix: String) -> Field {
    Field(
      prefix + name, wireName: prefix + wireName, options, aliases: aliases.map { prefix + $0 },
      offset: offset + distance, type, operations)
  }

  /// The field's shape, for validating input without decoding it.
  public var shape: Shape { type.shape }

  /// Whether this field holds its zero value in the record at `base`.
  func isEmpty(_ base: UnsafeRawPointer) -> Bool { operations.isEmpty(base + offset) }

  /// The value of this field in the record at `base`.
  func select(_ base: UnsafeRawPointer) -> Selected { operations.select(base + offset) }
}

/// The operations of a field whose type is known only to the subclass, `TypedOperations`.
///
/// Fields hold the type, not an instance: a type has no reference count that threads would contend for.
class FieldOperations {
  class func encodeJSON(_ place: UnsafeRawPointer, _ writer: inout JSONWriter, _ options: FieldOptions) {}
  class func encode(_ place: UnsafeRawPointer, _ writer: inout MessagePackWriter) {}
  class func encodeEmpty(_ writer: inout MessagePackWriter) {}
  class func decode(_ place: UnsafeMutableRawPointer, _ reader: inout MessagePackReader) throws(MessagePackError) {}
  class func decode(
    _ place: UnsafeMutableRawPointer, _ value: Dynamic, _ context: DecodingContext
  ) throws(DecodingError) {}
  class func copy(_ source: UnsafeRawPointer, to place: UnsafeMutableRawPointer) {}
  class func isEmpty(_ place: UnsafeRawPointer) -> Bool { true }
  class func select(_ place: UnsafeRawPointer) -> Selected { .absent }
}

final class TypedOperations<Value: FieldValue>: FieldOperations {
  override class func encodeJSON(_ place: UnsafeRawPointer, _ writer: inout JSONWriter, _ options: FieldOptions) {
    place.assumingMemoryBound(to: Value.self).pointee.encodeJSON(&writer, options)
  }

  override class func encode(_ place: UnsafeRawPointer, _ writer: inout MessagePackWriter) {
    place.assumingMemoryBound(to: Value.self).pointee.encode(&writer)
  }

  override class func encodeEmpty(_ writer: inout MessagePackWriter) { Value.encodeEmpty(&writer) }

  override class func decode(
    _ place: UnsafeMutableRawPointer, _ reader: inout MessagePackReader
  ) throws(MessagePackError) {
    place.assumingMemoryBound(to: Value.self).pointee = try Value(from: &reader)
  }

  override class func decode(
    _ place: UnsafeMutableRawPointer, _ value: Dynamic, _ context: DecodingContext
  ) throws(DecodingError) {
    place.assumingMemoryBound(to: Value.self).pointee = try Value(from: value, context)
  }

  override class func copy(_ source: UnsafeRawPointer, to place: UnsafeMutableRawPointer) {
    place.assumingMemoryBound(to: Value.self).pointee = source.assumingMemoryBound(to: Value.self).pointee
  }

  override class func isEmpty(_ place: UnsafeRawPointer) -> Bool {
    place.assumingMemoryBound(to: Value.self).pointee.isEmptyValue
  }

  override class func select(_ place: UnsafeRawPointer) -> Selected {
    place.assumingMemoryBound(to: Value.self).pointee.selected
  }
}

/// The fields of a record type, in the order in which the API shows them.
///
/// A schema is copied whenever a record is encoded or decoded. It consists of pointers to memory that is never freed, so a
/// copy counts no references. Create it once, in a static constant.
///
/// Unchecked: that memory never changes. An immutable object would cost 49 instructions each time that generic code
/// fetches a schema.
public struct Schema<Root: Record>: @unchecked Sendable {
  private let layout: UnsafePointer<ProtobufLayout<Root>>
  private let storedTable: UnsafePointer<FieldTable>
  let plans: UnsafePointer<RecordPlans>

  // Not specialized: a schema is built once, and a copy per record would only add compile time.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  public init(_ name: String, _ build: (inout SchemaBuilder<Root>) -> Void) {
    var builder = SchemaBuilder<Root>()
    build(&builder)
    layout = .permanent(builder.message)
    let table = UnsafePointer.permanent(FieldTable(builder.fields, name: name))
    storedTable = table
    plans = withUnsafePointer(to: Root()) { .permanent(RecordPlans(table, unset: $0)) }
  }

  public var name: String { table.name }
  /// The record's Protocol Buffers layout.
  public var message: ProtobufLayout<Root> { layout.pointee }
  public var fields: [Field] { table.fields }
  var table: FieldTable { storedTable.pointee }

  /// The field of that exact API name.
  public func field(named name: String) -> Field? { fields.first { $0.name == name } }
}

extension Record {
  /// Copies the fields of `other` that have the same name and type.
  public mutating func take<Other: Record>(from other: Other) {
    withUnsafeMutablePointer(to: &self) { record in
      withUnsafePointer(to: other) { other in
        for field in Self.schema.fields {
          guard let same = Other.schema.field(named: field.name), same.type == field.type else { continue }
          field.operations.copy(
            UnsafeRawPointer(other) + same.offset, to: UnsafeMutableRawPointer(record) + field.offset)
        }
      }
    }
  }
}

/// Collects the fields of one record type.
public struct SchemaBuilder<Root: Record> {
  var fields: [Field] = []
  /// The numbered fields, and message fields that the record does not store.
  public var message = ProtobufLayout<Root>()

  /// Adds the fields of an embedded record as if they were declared here, except those in `except` and those already
  /// added. A view of a record thus lists only the fields that it shows differently.
  ///
  /// - Parameter prefix: prepended to their names.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  public mutating func embed<Inner: Record>(
    _ path: WritableKeyPath<Root, Inner>, prefix: String = "", except: Set<String> = []
  ) {
    let distance = MemoryLayout.place(of: path)
    for field in Inner.schema.fields where !except.contains(field.name) {
      let offset = field.offset + distance
      if !fields.contains(where: { $0.offset == offset && $0.type == field.type }) {
        fields.append(field.moved(by: distance, prefix: prefix))
      }
    }
  }

  /// Adds a field. `path` must name a stored property, here or in an inner record.
  ///
  /// - Parameter wireName: the name in MessagePack, if it differs from the one in JSON.
  public mutating func field<Value: FieldValue>(
    _ name: String, _ path: WritableKeyPath<Root, Value>, _ options: FieldOptions = [], aliases: [String] = [],
    wireName: String? = nil
  ) {
    add(name, wireName ?? name, path, options, aliases, Value.self, TypedOperations<Value>.self)
  }

  /// Adds a field that is one part of a stored property.
  package mutating func part<Part: FieldPart>(
    _ name: String, _ type: Part.Type, of path: WritableKeyPath<Root, Part.Whole>, _ options: FieldOptions
  ) {
    add(name, name, path, options, [], type, PartOperations<Part>.self)
  }

  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  private mutating func add(
    _ name: String, _ wireName: String, _ path: PartialKeyPath<Root>, _ options: FieldOptions, _ aliases: [String],
    _ type: any FieldValue.Type, _ operations: FieldOperations.Type
  ) {
    fields.append(
      Field(name, wireName: wireName, options, aliases: aliases, offset: MemoryLayout.place(of: path), type, operations)
    )
  }

  /// Adds a field that is also encoded in Protocol Buffers, as `number`.
  public mutating func field<Value: FieldValue & ProtobufValue>(
    _ name: String, _ path: WritableKeyPath<Root, Value>, _ options: FieldOptions = [], number: UInt32
  ) {
    field(name, path, options)
    message.field(number, path)
  }
}

extension MemoryLayout {
  /// The offset of a stored property, which may be nested.
  static func place(of path: PartialKeyPath<T>) -> Int {
    guard let offset = offset(of: path) else { preconditionFailure("\(T.self) does not store \(path)") }
    return offset
  }
}
