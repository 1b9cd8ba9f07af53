/// What encoders and decoders need to walk the records of one type. It holds no references, and is never freed.
struct RecordPlans {
  let json: EncodingPlan
  /// The fields that MessagePack carries, in ascending byte order of their names.
  let wire: EncodingPlan
  private let all: EncodingPlan
  private let table: UnsafePointer<FieldTable>
  /// The encodings of a record in which nothing is set.
  let unsetJSON: UnsafeRawBufferPointer
  let unsetMessagePack: UnsafeRawBufferPointer
  /// Whether all fields of such a record hold their zero values, and none another default.
  let isUnsetEmpty: Bool

  /// - Parameter unset: a record in which nothing is set.
  init(_ table: UnsafePointer<FieldTable>, unset: UnsafeRawPointer) {
    self.table = table
    let fields = table.pointee.fields
    let onWire = fields.filter { !$0.options.contains(.notOnWire) }.sorted { bytewiseLess($0.name, $1.name) }
    json = EncodingPlan(
      fields.filter { !$0.options.contains(.hiddenInJSON) }.map { .init($0, key: $0.jsonKey, unset: unset) })
    wire = EncodingPlan(onWire.map { .init($0, key: $0.wireKey, unset: unset) })
    all = EncodingPlan(fields.map { .init($0, key: [], unset: unset) })
    var text = JSONWriter()
    json.encodeJSON(unset, &text)
    unsetJSON = .permanent(text.finish())
    var packed = MessagePackWriter()
    wire.encode(unset, &packed)
    unsetMessagePack = .permanent(packed.bytes)
    isUnsetEmpty = all.isEmpty(unset)
  }

  /// Whether all fields of the record at `record` hold their zero values.
  func isEmpty(_ record: UnsafeRawPointer) -> Bool { all.isEmpty(record) }

  /// Reads the `count` members of a MessagePack map into the record at `record`.
  ///
  /// Not inlined: every record would get a copy, which takes long to compile and is no faster.
  @inline(never)
  func decode(
    into record: UnsafeMutableRawPointer, count: Int, _ reader: inout MessagePackReader
  ) throws(MessagePackError) {
    try reader.nested { (reader) throws(MessagePackError) in
      // Keys usually come in our own order, so the search starts where the last one was found.
      var next = 0
      // While they do, none can be a repetition, of which the last value counts.
      var isInOrder = true
      for _ in 0..<count {
        let key = try reader.rawString()
        guard let place = wire.place(ofWireName: key, from: next) else {
          try reader.skipField(key, of: table.pointee.name)
          continue
        }
        if place < next { isInOrder = false }
        next = place + 1
        try wire[place].decode(record, isUnset: isInOrder, &reader)
        if wire[place].options.contains(.optIn), !wire[place].isEmpty(record) {
          reader.noteOptInField(key, of: table.pointee.name)
        }
      }
    }
  }
}

extension UnsafePointer {
  /// A copy that lives as long as the process.
  static func permanent(_ value: Pointee) -> Self {
    let place = UnsafeMutablePointer<Pointee>.allocate(capacity: 1)
    place.initialize(to: value)
    return Self(place)
  }
}

extension UnsafeRawBufferPointer {
  /// A copy that lives as long as the process.
  static func permanent(_ bytes: [UInt8]) -> Self {
    if bytes.isEmpty { return Self(start: nil, count: 0) }
    let place = UnsafeMutableRawBufferPointer.allocate(byteCount: bytes.count, alignment: 1)
    place.copyBytes(from: bytes)
    return Self(place)
  }
}
