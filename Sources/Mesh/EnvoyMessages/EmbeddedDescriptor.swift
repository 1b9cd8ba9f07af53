import Model
import ProconsulEnvoyDescriptors

/// A message of `google/protobuf/descriptor.proto` in the program's read-only data.
struct EmbeddedDescriptor: Sendable {
  /// The `FileDescriptorSet` that contains all others.
  static var all: EmbeddedDescriptor { EmbeddedDescriptor(place: 0..<envoy_descriptors_size()) }

  enum Value {
    case number(Int)
    /// A message or a string.
    case bytes(EmbeddedDescriptor)
  }

  private let place: Range<Int>

  private var bytes: UnsafeRawBufferPointer {
    UnsafeRawBufferPointer(start: envoy_descriptors() + place.lowerBound, count: place.count)
  }

  /// The content of a string field.
  var text: String { String(decoding: bytes, as: UTF8.self) }

  /// Calls `visit` with the number and the value of each field.
  func forEachField(_ visit: (UInt32, Value) -> Void) {
    var reader = ProtobufReader(bytes)
    do {
      while try reader.next() {
        // Descriptors have no wire types but these two. A failed read leaves the reader where it was.
        if let content = try? reader.slice() {
          let start = content.baseAddress.map { $0 - UnsafeRawPointer(envoy_descriptors()) } ?? 0
          visit(reader.number, .bytes(EmbeddedDescriptor(place: start..<start + content.count)))
        } else {
          visit(reader.number, .number(Int(truncatingIfNeeded: try reader.varint())))
        }
      }
    } catch {
      preconditionFailure("the embedded descriptors of Envoy are damaged: \(error)")
    }
  }
}

/// A `FileDescriptorProto`.
struct FileDescriptor {
  private(set) var package = ""
  private(set) var messages: [EmbeddedDescriptor] = []
  private(set) var enumerations: [EmbeddedDescriptor] = []

  /// The files of a `FileDescriptorSet`.
  static func files(of set: EmbeddedDescriptor) -> [FileDescriptor] {
    var files: [FileDescriptor] = []
    set.forEachField { number, value in
      if case (1, .bytes(let file)) = (number, value) { files.append(FileDescriptor(file)) }
    }
    return files
  }

  private init(_ descriptor: EmbeddedDescriptor) {
    descriptor.forEachField { number, value in
      switch (number, value) {
      case (2, .bytes(let name)): package = name.text
      case (4, .bytes(let message)): messages.append(message)
      case (5, .bytes(let enumeration)): enumerations.append(enumeration)
      default: break
      }
    }
  }
}

/// A `DescriptorProto`.
struct MessageDescriptor {
  private(set) var name = ""
  private(set) var fields: [EmbeddedDescriptor] = []
  private(set) var messages: [EmbeddedDescriptor] = []
  private(set) var enumerations: [EmbeddedDescriptor] = []
  /// Protobuf describes a map as a list of such messages, each with a key and a value.
  private(set) var isMapEntry = false

  init(_ descriptor: EmbeddedDescriptor) {
    descriptor.forEachField { number, value in
      switch (number, value) {
      case (1, .bytes(let text)): name = text.text
      case (2, .bytes(let field)): fields.append(field)
      case (3, .bytes(let message)): messages.append(message)
      case (4, .bytes(let enumeration)): enumerations.append(enumeration)
      case (7, .bytes(let options)):
        options.forEachField { number, value in
          if case (7, .number(1)) = (number, value) { isMapEntry = true }
        }
      default: break
      }
    }
  }
}

/// A `FieldDescriptorProto`.
struct FieldDescriptor {
  /// The values of `FieldDescriptorProto.Type` that Envoy's API uses. The generator refuses any other.
  enum ValueType: Int {
    case double = 1
    case float = 2
    case int64 = 3
    case uint64 = 4
    case int32 = 5
    case bool = 8
    case string = 9
    case message = 11
    case bytes = 12
    case uint32 = 13
    case enumeration = 14
  }

  private static let repeatedLabel = 3

  private(set) var name = ""
  private(set) var number: UInt32 = 0
  private(set) var isRepeated = false
  private(set) var type: ValueType?
  /// The full name of its message or enumeration.
  private(set) var typeName = ""
  /// An `optional` field has a oneof of its own.
  private(set) var oneof: Int?

  init(_ descriptor: EmbeddedDescriptor) {
    descriptor.forEachField { field, value in
      switch (field, value) {
      case (1, .bytes(let text)): name = text.text
      case (3, .number(let value)): number = UInt32(value)
      case (4, .number(let label)): isRepeated = label == Self.repeatedLabel
      case (5, .number(let value)): type = ValueType(rawValue: value)
      // It begins with a dot.
      case (6, .bytes(let text)): typeName = String(text.text.dropFirst())
      case (9, .number(let index)): oneof = index
      default: break
      }
    }
  }
}

/// An `EnumDescriptorProto`.
struct EnumDescriptor {
  private(set) var name = ""
  private var embeddedValues: [EmbeddedDescriptor] = []

  init(_ descriptor: EmbeddedDescriptor) {
    descriptor.forEachField { number, value in
      switch (number, value) {
      case (1, .bytes(let text)): name = text.text
      case (2, .bytes(let value)): embeddedValues.append(value)
      default: break
      }
    }
  }

  var values: [(name: String, number: Int32)] {
    embeddedValues.map { descriptor in
      var result = (name: "", number: Int32(0))
      descriptor.forEachField { number, value in
        switch (number, value) {
        case (1, .bytes(let text)): result.name = text.text
        case (2, .number(let value)): result.number = Int32(truncatingIfNeeded: value)
        default: break
        }
      }
      return result
    }
  }
}
