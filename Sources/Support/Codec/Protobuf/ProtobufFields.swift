/// A partly understood message. All other fields are preserved, including those of later releases.
public struct ProtobufFields: Sendable, Equatable {
  private struct Field: Sendable, Equatable {
    var number: UInt32
    /// Tag and value.
    var bytes: [UInt8]
  }

  private var fields: [Field] = []

  public init() {}

  public init(_ bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
    var reader = ProtobufReader(bytes)
    var start = 0
    while try reader.next() {
      try reader.skip()
      fields.append(Field(number: reader.number, bytes: Array(bytes[start..<reader.offset])))
      start = reader.offset
    }
  }

  public init(_ bytes: [UInt8]) throws(ProtobufError) {
    self = try bytes.withBytes { (bytes) throws(ProtobufError) in try ProtobufFields(bytes) }
  }

  /// The encoded message.
  public var bytes: [UInt8] { fields.flatMap(\.bytes) }

  // MARK: Reading

  /// The value of a string field; "" if it is absent.
  public func text(_ number: UInt32) throws(ProtobufError) -> String {
    try read(number) { (reader) throws(ProtobufError) in try reader.string() } ?? ""
  }

  /// The value of an integer field; 0 if it is absent.
  public func number(_ number: UInt32) throws(ProtobufError) -> UInt64 {
    try read(number) { (reader) throws(ProtobufError) in try reader.varint() } ?? 0
  }

  /// The value of a message field; nil if it is absent.
  public func message(_ number: UInt32) throws(ProtobufError) -> ProtobufFields? {
    try read(number) { (reader) throws(ProtobufError) in try ProtobufFields(try reader.slice()) }
  }

  /// If a field occurs more than once, the last one wins.
  private func read<Value>(
    _ number: UInt32, _ take: (inout ProtobufReader) throws(ProtobufError) -> Value
  ) throws(ProtobufError) -> Value? {
    guard let field = fields.last(where: { $0.number == number }) else { return nil }
    return try field.bytes.withBytes { (bytes) throws(ProtobufError) -> Value? in
      var reader = ProtobufReader(bytes)
      return try reader.next() ? take(&reader) : nil
    }
  }

  // MARK: Changing

  /// Replaces a string field. Fields stay sorted by number.
  public mutating func set(_ number: UInt32, _ text: String) {
    var writer = ProtobufWriter()
    if !text.isEmpty { writer.string(number, text) }
    fields.removeAll { $0.number == number }
    if writer.bytes.isEmpty { return }
    let place = fields.firstIndex { $0.number > number } ?? fields.endIndex
    fields.insert(Field(number: number, bytes: writer.bytes), at: place)
  }
}
