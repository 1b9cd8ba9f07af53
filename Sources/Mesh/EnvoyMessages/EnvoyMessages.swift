package import Model

/// # EnvoyMessages
///
/// The messages of Envoy's API, driven by their descriptors instead of generated code. A message is a `Dynamic` in the
/// JSON form that Envoy documents, and `encode` turns it into protobuf. Users can thus write any resource, and
/// extensions can change any field, even in filters that the control plane never sends itself.
package enum EnvoyMessages {
  /// The maximum nesting depth of messages, which is the same as Envoy's.
  static let depthMax = 100

  /// The type with a name such as `envoy.config.cluster.v3.Cluster`, optionally prefixed with `type.googleapis.com/`;
  /// nil if it is unknown.
  package static func type(_ name: String) -> EnvoyMessageType? { MessageTable.shared.type(name) }

  /// Encodes a message as protobuf. Equal messages yield equal bytes, regardless of member order.
  ///
  /// The input is ProtoJSON: camelCase or original field names, numbers also as strings, enums by name or number,
  /// durations as `1.5s`, bytes in base64. `null` means absent.
  package static func encode(_ message: Dynamic, as type: String) throws(EnvoyMessageError) -> [UInt8] {
    var encoder = MessageEncoder()
    return try encoder.encode(message, as: try known(type))
  }

  /// The JSON form of a message, with camelCase names. Fields that the descriptors do not have are left out.
  package static func decode(_ bytes: [UInt8], as type: String) throws(EnvoyMessageError) -> Dynamic {
    let type = try known(type)
    do {
      return try bytes.withUnsafeBytes { bytes in
        var reader = ProtobufReader(bytes)
        return try MessageDecoder.message(&reader, type, depth: 0)
      }
    } catch let error as EnvoyMessageError {
      throw error
    } catch {
      throw EnvoyMessageError("no \(type.name): \(error)")
    }
  }

  static func known(_ name: String) throws(EnvoyMessageError) -> EnvoyMessageType {
    guard let type = type(name) else { throw EnvoyMessageError("unknown type \(name.goQuoted)") }
    return type
  }
}

/// Why a value is not a valid message of the expected type.
package struct EnvoyMessageError: Error, Equatable, CustomStringConvertible {
  /// Where in the message, such as `filterChains[0].filters[1]`; "" for the message itself.
  package private(set) var path = ""
  package let reason: String

  init(_ reason: String) { self.reason = reason }

  static var tooDeep: EnvoyMessageError {
    EnvoyMessageError("more than \(EnvoyMessages.depthMax) levels of nested messages")
  }

  /// The error with `place` prepended to its path.
  func within(_ place: String) -> EnvoyMessageError {
    var error = self
    error.path = path.isEmpty || path.hasPrefix("[") ? place + path : "\(place).\(path)"
    return error
  }

  package var description: String { path.isEmpty ? reason : "\(path): \(reason)" }
}
