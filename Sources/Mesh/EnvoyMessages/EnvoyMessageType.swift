import Synchronization

/// A message type. Its fields are read from its descriptor on first use.
package final class EnvoyMessageType: Sendable {
  /// With its package, such as `envoy.config.cluster.v3.Cluster`.
  package let name: String
  let form: MessageForm
  private let descriptor: EmbeddedDescriptor
  private let known = AtomicLazyReference<MessageLayout>()

  init(_ name: String, _ descriptor: EmbeddedDescriptor) {
    self.name = name
    self.descriptor = descriptor
    form = MessageForm(name)
  }

  var layout: MessageLayout { known.load() ?? known.storeIfNil(MessageLayout(MessageDescriptor(descriptor))) }

  /// In the order of their numbers.
  package var fields: [EnvoyField] { layout.fields }

  /// The field with this camelCase or original name.
  package func field(_ name: String) -> EnvoyField? {
    let layout = layout
    return layout.places[name].map { layout.fields[$0] }
  }
}

/// The fields of a message.
final class MessageLayout: Sendable {
  let fields: [EnvoyField]
  /// The index of each field by either of its names.
  let places: [String: Int]

  init(_ message: MessageDescriptor) {
    var fields: [EnvoyField] = []
    var places: [String: Int] = [:]
    for descriptor in message.fields.map(FieldDescriptor.init).sorted(by: { $0.number < $1.number }) {
      let field = EnvoyField(descriptor)
      places[descriptor.name] = fields.count
      places[field.name] = fields.count
      fields.append(field)
    }
    self.fields = fields
    self.places = places
  }

  func place(_ number: UInt32) -> Int? {
    var range = fields.indices
    while let first = range.first {
      let middle = first + range.count / 2
      if fields[middle].number == number { return middle }
      range = fields[middle].number < number ? middle + 1..<range.upperBound : first..<middle
    }
    return nil
  }
}

/// A field of a message.
package struct EnvoyField: Sendable {
  package enum Shape: Sendable, Equatable {
    case single, list
    /// An object whose keys are strings, or numbers written as strings.
    case map
  }

  package enum Kind: Sendable {
    case text, bytes, flag, int32, int64, uint32, uint64, float, double, null
    case enumeration(EnvoyEnumeration)
    case message(EnvoyMessageType)
  }

  /// In camelCase.
  package let name: String
  package let shape: Shape
  /// The type of the field, or of its elements.
  package let kind: Kind
  let number: UInt32
  /// The type of a map's keys.
  let key: Kind
  /// The oneof that the field belongs to.
  package let group: Int?

  fileprivate init(_ descriptor: FieldDescriptor) {
    name = FieldName.camelCase(descriptor.name)
    number = descriptor.number
    group = descriptor.oneof
    if let map = MessageTable.shared.map(descriptor) {
      shape = .map
      key = map.key
      kind = map.value
    } else {
      shape = descriptor.isRepeated ? .list : .single
      key = .text
      kind = MessageTable.shared.kind(descriptor)
    }
  }
}

/// The values of a protobuf enum.
package struct EnvoyEnumeration: Sendable {
  let values: [(name: String, number: Int32)]

  package var names: [String] { values.map(\.name) }

  func number(_ name: String) -> Int32? { values.first { $0.name == name }?.number }
  func name(_ number: Int32) -> String? { values.first { $0.number == number }?.name }
}

/// The JSON representation of a message. Most are objects of their fields (ProtoJSON).
enum MessageForm {
  case fields, duration, timestamp, wrapper, structure, value, list, any, fieldMask

  init(_ name: String) {
    guard name.hasPrefix("google.protobuf.") else {
      self = .fields
      return
    }
    self =
      switch name.dropFirst("google.protobuf.".count) {
      case "Duration": .duration
      case "Timestamp": .timestamp
      case "Struct": .structure
      case "Value": .value
      case "ListValue": .list
      case "Any": .any
      case "FieldMask": .fieldMask
      case let name where name.hasSuffix("Value"): .wrapper
      default: .fields
      }
  }
}
