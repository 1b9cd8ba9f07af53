/// A Protocol Buffers message that lists its fields once, by number and stored property. Encoding and decoding are
/// derived from that list, as JSON and MessagePack are from a record's `Schema`. A record can use one list for all
/// formats: its schema then includes the field numbers, and `layout` is `schema.message`.
public protocol ProtobufMessage: ProtobufValue, ProtobufElement {
  init()
  static var layout: ProtobufLayout<Self> { get }
}

extension ProtobufMessage {
  /// The encoded message.
  public func protobuf() -> [UInt8] {
    var writer = ProtobufWriter()
    writeFields(&writer)
    return writer.bytes
  }

  public init(protobuf bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
    self.init()
    var reader = ProtobufReader(bytes)
    try merge(&reader)
  }

  public init(protobuf bytes: [UInt8]) throws(ProtobufError) {
    self = try bytes.withBytes { (bytes) throws(ProtobufError) in try Self(protobuf: bytes) }
  }

  public func writeElement(_ number: UInt32, _ writer: inout ProtobufWriter) { write(number, &writer) }
  public init(element reader: inout ProtobufReader) throws(ProtobufError) {
    self.init()
    try read(&reader)
  }

  func writeFields(_ writer: inout ProtobufWriter) {
    withUnsafePointer(to: self) { Self.layout.write(UnsafeRawPointer($0), &writer) }
  }

  package mutating func merge(_ reader: inout ProtobufReader) throws(ProtobufError) {
    try withUnsafeMutablePointer(to: &self) { (place) throws(ProtobufError) in
      try Self.layout.read(UnsafeMutableRawPointer(place), &reader)
    }
  }

  public func write(_ number: UInt32, _ writer: inout ProtobufWriter) {
    writer.message(number) { writeFields(&$0) }
  }

  /// Several occurrences of a message are merged.
  public mutating func read(_ reader: inout ProtobufReader) throws(ProtobufError) {
    var inner = try reader.message()
    try merge(&inner)
  }
}

/// A type that can be a field of a message.
public protocol ProtobufValue {
  /// Writes the value as a field, unless it is the default.
  func write(_ number: UInt32, _ writer: inout ProtobufWriter)
  /// Merges the reader's current field into this value.
  mutating func read(_ reader: inout ProtobufReader) throws(ProtobufError)
}

/// One field of a message: its number, its offset and the operations of its type.
struct ProtobufField: Sendable {
  let number: UInt32
  let offset: Int
  let operations: any ProtobufOperations
}

/// The operations of a field whose type is known only to the conforming class, like `FieldOperations`.
protocol ProtobufOperations: AnyObject, Sendable {
  func write(_ place: UnsafeRawPointer, _ number: UInt32, _ writer: inout ProtobufWriter)
  func read(_ place: UnsafeMutableRawPointer, _ reader: inout ProtobufReader) throws(ProtobufError)
}

final class TypedProtobufOperations<Value: ProtobufValue>: ProtobufOperations {
  func write(_ place: UnsafeRawPointer, _ number: UInt32, _ writer: inout ProtobufWriter) {
    place.assumingMemoryBound(to: Value.self).pointee.write(number, &writer)
  }

  func read(_ place: UnsafeMutableRawPointer, _ reader: inout ProtobufReader) throws(ProtobufError) {
    try place.assumingMemoryBound(to: Value.self).pointee.read(&reader)
  }
}

/// Two adjacent numbers of a record, encoded as fields 1 and 2 of a nested message.
final class PairOperations: ProtobufOperations {
  private let offsets: (Int, Int)

  init(_ first: Int, _ second: Int) { offsets = (first, second) }

  func write(_ place: UnsafeRawPointer, _ number: UInt32, _ writer: inout ProtobufWriter) {
    writer.message(number) { [offsets] writer in
      place.load(fromByteOffset: offsets.0, as: UInt64.self).write(1, &writer)
      place.load(fromByteOffset: offsets.1, as: UInt64.self).write(2, &writer)
    }
  }

  func read(_ place: UnsafeMutableRawPointer, _ reader: inout ProtobufReader) throws(ProtobufError) {
    var inner = try reader.message()
    while try inner.next() {
      switch inner.number {
      case 1: place.storeBytes(of: try inner.varint(), toByteOffset: offsets.0, as: UInt64.self)
      case 2: place.storeBytes(of: try inner.varint(), toByteOffset: offsets.1, as: UInt64.self)
      default: try inner.skip()
      }
    }
  }
}

/// A required message whose content is ignored.
final class EmptyMessageOperations: ProtobufOperations {
  func write(_ place: UnsafeRawPointer, _ number: UInt32, _ writer: inout ProtobufWriter) {
    writer.message(number) { _ in }
  }

  func read(_ place: UnsafeMutableRawPointer, _ reader: inout ProtobufReader) throws(ProtobufError) {
    try reader.skip()
  }
}

/// The fields of a message, in the order of their numbers.
public struct ProtobufLayout<Root>: Sendable {
  private var fields: [ProtobufField] = []
  /// The offset of the property that keeps unknown fields; nil if they are dropped.
  private var unknownFields: Int?

  init() {}

  public init(_ build: (inout ProtobufLayout<Root>) -> Void) { build(&self) }

  private mutating func add(_ number: UInt32, _ offset: Int, _ operations: any ProtobufOperations) {
    precondition(!fields.contains { $0.number == number }, "\(Root.self) has field \(number) twice")
    let place = fields.firstIndex { $0.number > number } ?? fields.endIndex
    fields.insert(ProtobufField(number: number, offset: offset, operations: operations), at: place)
  }

  /// Adds a field. `path` must name a stored property.
  public mutating func field<Value: ProtobufValue>(_ number: UInt32, _ path: WritableKeyPath<Root, Value>) {
    add(number, MemoryLayout.place(of: path), TypedProtobufOperations<Value>())
  }

  /// Adds a nested message for two adjacent numbers of the record.
  public mutating func indexes(
    _ number: UInt32, _ created: WritableKeyPath<Root, UInt64>, _ modified: WritableKeyPath<Root, UInt64>
  ) {
    add(number, 0, PairOperations(MemoryLayout.place(of: created), MemoryLayout.place(of: modified)))
  }

  /// Adds a message that is written empty and not read.
  public mutating func emptyMessage(_ number: UInt32) { add(number, 0, EmptyMessageOperations()) }

  /// Keeps the fields that the layout does not list, and writes them after the others.
  package mutating func keepUnknownFields(in path: WritableKeyPath<Root, [UInt8]>) {
    unknownFields = MemoryLayout.place(of: path)
  }

  func write(_ root: UnsafeRawPointer, _ writer: inout ProtobufWriter) {
    for field in fields { field.operations.write(root + field.offset, field.number, &writer) }
    if let unknownFields { writer.fields((root + unknownFields).assumingMemoryBound(to: [UInt8].self).pointee) }
  }

  func read(_ root: UnsafeMutableRawPointer, _ reader: inout ProtobufReader) throws(ProtobufError) {
    // Writers emit fields in order, so the search usually ends within a few steps.
    var place = 0
    while try reader.next() {
      guard let field = find(reader.number, from: &place) else {
        if let unknownFields {
          (root + unknownFields).assumingMemoryBound(to: [UInt8].self).pointee += try reader.field()
        } else {
          try reader.skip()
        }
        continue
      }
      try field.operations.read(root + field.offset, &reader)
    }
  }

  private func find(_ number: UInt32, from place: inout Int) -> ProtobufField? {
    if place == fields.count || fields[place].number > number { place = 0 }
    while place < fields.count, fields[place].number < number { place += 1 }
    return place < fields.count && fields[place].number == number ? fields[place] : nil
  }
}
