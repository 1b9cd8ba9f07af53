/// A flat form of a schema for encoders: each field's offset, encoded name and operations. Steps hold no references, so
/// encoding touches no reference counts except those of the record's own values.
struct EncodingPlan: @unchecked Sendable {
  // Sendable: immutable after initialization, and never freed, since schemas live as long as the process.
  private let first: UnsafeMutablePointer<Step>
  let count: Int
  /// Whether any field may be left out of MessagePack.
  let hasOmissions: Bool

  struct Step {
    let offset: Int
    let options: FieldOptions
    /// The name as the format writes it.
    let key: UnsafeRawBufferPointer
    private let operations: FieldOperations.Type

    init(_ field: Field, key: [UInt8]) {
      offset = field.offset
      options = field.options
      let bytes = UnsafeMutableRawBufferPointer.allocate(byteCount: key.count, alignment: 1)
      bytes.copyBytes(from: key)
      self.key = UnsafeRawBufferPointer(bytes)
      operations = field.operations
    }

    @inline(__always)
    func isEmpty(_ record: UnsafeRawPointer) -> Bool {
      operations.isEmpty(record + offset)
    }

    @inline(__always)
    func encodeJSON(_ record: UnsafeRawPointer, _ writer: inout JSONWriter, _ inherited: FieldOptions) {
      if options.contains(.omitEmpty), isEmpty(record) { return }
      writer.member(encodedKey: key)
      operations.encodeJSON(record + offset, &writer, options.union(inherited))
    }

    @inline(__always)
    func isOmittedOnWire(_ record: UnsafeRawPointer) -> Bool {
      options.contains(.omitEmptyOnWire) && isEmpty(record)
    }

    @inline(__always)
    func encode(_ record: UnsafeRawPointer, _ writer: inout MessagePackWriter) {
      if isOmittedOnWire(record) { return }
      writer.raw(key)
      if options.contains(.neverNil), isEmpty(record) {
        return operations.encodeEmpty(&writer)
      }
      operations.encode(record + offset, &writer)
    }
  }

  init(_ steps: [Step]) {
    count = steps.count
    hasOmissions = steps.contains { $0.options.contains(.omitEmptyOnWire) }
    first = .allocate(capacity: max(steps.count, 1))
    first.initialize(from: steps, count: steps.count)
  }

  @inline(__always)
  func forEach(_ body: (UnsafePointer<Step>) -> Void) {
    for place in 0..<count { body(first + place) }
  }
}
