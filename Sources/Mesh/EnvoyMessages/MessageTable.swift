/// All messages and enumerations by name. The fields of a message are read when they are needed (`EnvoyMessageType`).
struct MessageTable: Sendable {
  /// Built on first use, so agents without proxies never touch the descriptors.
  static let shared = MessageTable()

  private static let authority = "type.googleapis.com/"

  /// By type URL.
  private var byAddress: [String: EnvoyMessageType] = [:]
  private var mapEntries: [String: EmbeddedDescriptor] = [:]
  private var enumerations: [String: EmbeddedDescriptor] = [:]

  var messages: some Collection<EnvoyMessageType> { byAddress.values }

  private init() {
    for file in FileDescriptor.files(of: .all) { add(file.messages, file.enumerations, in: file.package) }
  }

  private mutating func add(_ messages: [EmbeddedDescriptor], _ enumerations: [EmbeddedDescriptor], in scope: String) {
    for descriptor in enumerations { self.enumerations[scope + "." + EnumDescriptor(descriptor).name] = descriptor }
    for descriptor in messages {
      let message = MessageDescriptor(descriptor)
      let name = scope + "." + message.name
      if message.isMapEntry {
        mapEntries[name] = descriptor
      } else {
        byAddress[Self.authority + name] = EnvoyMessageType(name, descriptor)
      }
      add(message.messages, message.enumerations, in: name)
    }
  }

  /// The type for a name or a type URL.
  func type(_ name: String) -> EnvoyMessageType? {
    if let message = byAddress[name] { return message }
    let bare = name.utf8.lastIndex(of: UInt8(ascii: "/")).map { name[name.index(after: $0)...] } ?? name[...]
    return byAddress[Self.authority + bare]
  }

  /// The key and value types of a map field; nil for other fields.
  func map(_ field: FieldDescriptor) -> (key: EnvoyField.Kind, value: EnvoyField.Kind)? {
    guard let entry = mapEntries[field.typeName] else { return nil }
    let kinds = MessageDescriptor(entry).fields.map { kind(FieldDescriptor($0)) }
    return (kinds[0], kinds[1])
  }

  func kind(_ field: FieldDescriptor) -> EnvoyField.Kind {
    switch field.type {
    case .double: return .double
    case .float: return .float
    case .int64: return .int64
    case .uint64: return .uint64
    case .int32: return .int32
    case .uint32: return .uint32
    case .bool: return .flag
    case .string: return .text
    case .bytes: return .bytes
    case .message:
      if let message = type(field.typeName) { return .message(message) }
    case .enumeration:
      if field.typeName == "google.protobuf.NullValue" { return .null }
      if let descriptor = enumerations[field.typeName] {
        return .enumeration(EnvoyEnumeration(values: EnumDescriptor(descriptor).values))
      }
    case nil: break
    }
    preconditionFailure("the embedded descriptors of Envoy lack the type of \(field.name)")
  }
}
