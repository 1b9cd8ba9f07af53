extension EncodingPlan {
  /// Writes the record at `record` as a JSON object.
  ///
  /// - Parameter inherited: options of the enclosing field that apply to all fields of the record.
  func encodeJSON(_ record: UnsafeRawPointer, _ writer: inout JSONWriter, inherited: FieldOptions = []) {
    writer.beginObject()
    encodeJSONMembers(record, &writer, inherited: inherited)
    writer.endObject()
  }

  /// Writes the members without the braces, so that a caller can add its own.
  func encodeJSONMembers(_ record: UnsafeRawPointer, _ writer: inout JSONWriter, inherited: FieldOptions = []) {
    forEach { $0.pointee.encodeJSON(record, &writer, inherited) }
  }

  /// Writes the record as a MessagePack map, keys in ascending byte order (wire/messagepack.md, "Structs").
  func encode(_ record: UnsafeRawPointer, _ writer: inout MessagePackWriter) {
    var count = count
    let omitsUnset = writer.omitsUnsetFields
    if hasOmissions || omitsUnset {
      forEach { if $0.pointee.isOmittedOnWire(record, omitsUnset: omitsUnset) { count -= 1 } }
    }
    writer.mapHeader(count)
    MessagePackRun.write(to: &writer) { run, writer in forEach { $0.pointee.encode(record, &run, &writer) } }
  }
}

extension Record {
  public var isEmptyValue: Bool {
    withUnsafePointer(to: self) { Self.schema.plans.pointee.isEmpty($0) }
  }

  public func encodeJSON(_ writer: inout JSONWriter, _ options: FieldOptions = []) {
    withUnsafePointer(to: self) {
      Self.schema.plans.pointee.json.encodeJSON($0, &writer, inherited: options.intersection(.nullLists))
    }
  }

  public func encode(_ writer: inout MessagePackWriter) {
    withUnsafePointer(to: self) { Self.schema.plans.pointee.wire.encode($0, &writer) }
  }

  public var selected: Selected { .record(self) }

  public static var shape: Shape { .record(schema.fields) }

  /// Writes the record's JSON members without braces, for responses that add their own.
  public func encodeJSONMembers(_ writer: inout JSONWriter) {
    withUnsafePointer(to: self) { Self.schema.plans.pointee.json.encodeJSONMembers($0, &writer) }
  }

  /// This record as JSON text.
  public var json: String {
    var writer = JSONWriter()
    encodeJSON(&writer)
    return String(decoding: writer.finish(), as: UTF8.self)
  }

  /// This record as MessagePack, profile `rpc`.
  public var messagePack: [UInt8] {
    var writer = MessagePackWriter()
    encode(&writer)
    return writer.bytes
  }

  /// The value of `field` for filter expressions.
  func select(_ field: Field) -> Selected {
    withUnsafePointer(to: self) { field.select(UnsafeRawPointer($0)) }
  }
}
