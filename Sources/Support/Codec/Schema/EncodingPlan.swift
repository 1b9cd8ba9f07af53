import Basics
import ProconsulSystem

/// A flat form of a schema for encoders and decoders: each field's offset, encoded name and operations. Steps hold no
/// references, so walking a record touches no reference counts except those of its own values.
///
/// Unchecked: it points to memory that is never changed or freed.
struct EncodingPlan: @unchecked Sendable {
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
      self.key = .permanent(key)
      operations = field.operations
    }

    @inline(__always)
    func isEmpty(_ record: UnsafeRawPointer) -> Bool {
      operations.isEmpty(record + offset)
    }

    @inline(__always)
    func encodeJSON(_ record: UnsafeRawPointer, _ writer: inout JSONWriter, _ inherited: FieldOptions) {
      if options.contains(.omitEmpty), isEmpty(record), !(writer.showsZeroOptInFields && options.contains(.optInShown))
      {
        return
      }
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
      if options.contains(.optIn) { writer.hasOptInField = true }
      writer.raw(key)
      if options.contains(.neverNil), isEmpty(record) {
        return operations.encodeEmpty(&writer)
      }
      operations.encode(record + offset, &writer)
    }

    @inline(__always)
    func decode(_ record: UnsafeMutableRawPointer, _ reader: inout MessagePackReader) throws(MessagePackError) {
      try operations.decode(record + offset, &reader)
    }

    /// Whether `name` is this field's name in MessagePack: `key` ends with it, after a header of at most three bytes.
    @inline(__always)
    func hasWireName(_ name: UnsafeRawBufferPointer) -> Bool {
      let header = key.count - name.count
      guard header == (name.count < 32 ? 1 : 3) else { return false }
      guard let own = key.baseAddress, let other = name.baseAddress else { return name.isEmpty }
      return Platform.areEqual(own + header, other, count: name.count)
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

  subscript(place: Int) -> Step { first[place] }

  /// Whether all fields hold their zero values in the record at `record`.
  func isEmpty(_ record: UnsafeRawPointer) -> Bool { (0..<count).allSatisfy { first[$0].isEmpty(record) } }

  /// The position of the field with this name in MessagePack. The search begins at `start` and wraps around.
  func place(ofWireName name: UnsafeRawBufferPointer, from start: Int) -> Int? {
    (start..<count).first { first[$0].hasWireName(name) } ?? (0..<start).first { first[$0].hasWireName(name) }
  }
}
