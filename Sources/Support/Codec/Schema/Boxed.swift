/// A copy-on-write record on the heap, for fields that are usually empty. It costs one pointer, and an empty one
/// allocates nothing.
public struct Boxed<Value: Record>: Sendable {
  /// Nil while the record is unset.
  private var row: Row<Value>?

  public init() {}

  public init(_ value: Value) { row = value.isEmptyValue ? nil : Row(value) }

  public var value: Value {
    get { row?.value ?? Value() }
    set { row = newValue.isEmptyValue ? nil : Row(newValue) }
  }
}

extension Boxed: Equatable {
  public static func == (a: Boxed, b: Boxed) -> Bool {
    a.row === b.row || a.row?.value == b.row?.value
  }
}

extension Boxed: FieldValue {
  public var isEmptyValue: Bool { row == nil }
  public func encodeJSON(_ writer: inout JSONWriter, _ options: FieldOptions) {
    let inherited = options.intersection(.nullLists)
    if let row {
      row.encodeJSON(&writer, inherited: inherited)
    } else if inherited.isEmpty {
      writer.json(Value.schema.plans.pointee.unsetJSON)
    } else {
      Value().encodeJSON(&writer, inherited)
    }
  }
  public func encode(_ writer: inout MessagePackWriter) {
    if let row { row.encode(&writer) } else { writer.raw(Value.schema.plans.pointee.unsetMessagePack) }
  }
  public init(from reader: inout MessagePackReader) throws(MessagePackError) {
    // An unset record is written with all of its fields, which are recognised without reading each.
    let plans = Value.schema.plans
    if plans.pointee.isUnsetEmpty, reader.skip(exactly: plans.pointee.unsetMessagePack) {
      self.init()
    } else {
      self.init(try Value(from: &reader))
    }
  }
  public init(from value: Dynamic, _ context: DecodingContext) throws(DecodingError) {
    self.init(try Value(from: value, context))
  }
  public var selected: Selected { .record(value) }
  public static var shape: Shape { Value.shape }
}
