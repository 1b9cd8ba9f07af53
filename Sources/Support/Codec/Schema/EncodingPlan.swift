import Basics
import ProconsulSystem

/// A flat form of a schema for encoders and decoders: each field's offset, encoded name and operations. Steps hold no
/// references, so walking a record touches no reference counts except those of its own values.
struct EncodingPlan {
  private let first: UnsafeMutablePointer<Step>
  let count: Int
  /// Whether any field may be left out of MessagePack.
  let hasOmissions: Bool

  /// The types of most fields, which a step handles without a call through `FieldOperations`.
  enum ScalarType {
    case bool, int, uint64, duration, string

    init?(_ operations: FieldOperations.Type) {
      switch ObjectIdentifier(operations) {
      case ObjectIdentifier(TypedOperations<Bool>.self): self = .bool
      case ObjectIdentifier(TypedOperations<Int>.self): self = .int
      case ObjectIdentifier(TypedOperations<UInt64>.self): self = .uint64
      case ObjectIdentifier(TypedOperations<GoDuration>.self): self = .duration
      case ObjectIdentifier(TypedOperations<String>.self): self = .string
      default: return nil
      }
    }
  }

  struct Step {
    let offset: Int
    let options: FieldOptions
    /// The name as the format writes it.
    let key: UnsafeRawBufferPointer
    private let operations: FieldOperations.Type
    private let scalar: ScalarType?
    /// Whether a reader that does not find the field takes its zero value.
    private let isZeroWhenAbsent: Bool
    /// Whether the field's default is null in MessagePack, so that a reader has nothing to do for a null.
    private let isNullWhenUnset: Bool

    /// - Parameter unset: a record in which nothing is set.
    init(_ field: Field, key: [UInt8], unset: UnsafeRawPointer) {
      offset = field.offset
      options = field.options
      self.key = .permanent(key)
      operations = field.operations
      scalar = ScalarType(field.operations)
      isZeroWhenAbsent = scalar != nil && field.isEmpty(unset)
      var writer = MessagePackWriter()
      if scalar == nil, !options.contains(.notOnWire) { operations.encode(unset + offset, &writer) }
      isNullWhenUnset = writer.bytes == [0xC0]
    }

    @inline(__always)
    func isEmpty(_ record: UnsafeRawPointer) -> Bool {
      let place = record + offset
      return switch scalar {
      case .bool: !place.load(as: Bool.self)
      case .int: place.load(as: Int.self) == 0
      case .uint64: place.load(as: UInt64.self) == 0
      case .duration: place.load(as: GoDuration.self).isEmptyValue
      case .string: place.assumingMemoryBound(to: String.self).pointee.isEmpty
      case nil: operations.isEmpty(place)
      }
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
    func isOmittedOnWire(_ record: UnsafeRawPointer, omitsUnset: Bool) -> Bool {
      (options.contains(.omitEmptyOnWire) || (omitsUnset && isZeroWhenAbsent)) && isEmpty(record)
    }

    @inline(__always)
    func encode(_ record: UnsafeRawPointer, _ run: inout MessagePackRun, _ writer: inout MessagePackWriter) {
      if isOmittedOnWire(record, omitsUnset: writer.omitsUnsetFields) { return }
      if options.contains(.optIn) { writer.hasOptInField = true }
      run.append(key, &writer)
      if options.contains(.neverNil), isEmpty(record) {
        run.flush(to: &writer)
        return operations.encodeEmpty(&writer)
      }
      let place = record + offset
      switch scalar {
      case .bool: run.bool(place.load(as: Bool.self), &writer)
      case .int: run.integer(place.load(as: Int.self), &writer)
      case .uint64: run.integer(place.load(as: UInt64.self), &writer)
      case .duration: run.integer(place.load(as: GoDuration.self).nanoseconds, &writer)
      case .string: run.string(place.assumingMemoryBound(to: String.self).pointee, &writer)
      case nil:
        run.flush(to: &writer)
        operations.encode(place, &writer)
      }
    }

    /// - Parameter isUnset: whether the field is known to hold its default.
    @inline(__always)
    func decode(
      _ record: UnsafeMutableRawPointer, isUnset: Bool, _ reader: inout MessagePackReader
    ) throws(MessagePackError) {
      let place = record + offset
      switch scalar {
      case .bool: place.assumingMemoryBound(to: Bool.self).pointee = try reader.bool()
      case .int: place.assumingMemoryBound(to: Int.self).pointee = try reader.integer()
      case .uint64: place.assumingMemoryBound(to: UInt64.self).pointee = try reader.integer()
      case .duration: place.assumingMemoryBound(to: GoDuration.self).pointee = try GoDuration(from: &reader)
      case .string: place.assumingMemoryBound(to: String.self).pointee = try reader.string()
      case nil:
        if isUnset, isNullWhenUnset, try reader.skipNull() { return }
        try operations.decode(place, &reader)
      }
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
  @inline(__always)
  func place(ofWireName name: UnsafeRawBufferPointer, from start: Int) -> Int? {
    (start..<count).first { first[$0].hasWireName(name) } ?? (0..<start).first { first[$0].hasWireName(name) }
  }
}
