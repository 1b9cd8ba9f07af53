import Model

/// # EnvoyMessages
///
/// The messages of Envoy's API, by their descriptors instead of generated code: a message is a `Dynamic` in the JSON form
/// that Envoy documents, and `encode` turns it into protobuf. So users may write any resource, and extensions may change any
/// field, also of filters that the control plane itself never sends.
package enum EnvoyMessages {
  /// How deep messages may lie in each other: as deep as Envoy reads them.
  static let depthLimit = 100

  /// What is known of a type such as `envoy.config.cluster.v3.Cluster`, also with `type.googleapis.com/` before it; nil if there
  /// is no such message.
  package static func type(_ name: String) -> EnvoyMessageType? { MessageTable.shared.type(name) }

  /// A message in protobuf. Equal messages have equal bytes, whatever the order of their members.
  ///
  /// The form is that of ProtoJSON: fields under their camelCase or their original names, numbers also as text, enumerations by
  /// name or number, durations as `1.5s`, bytes in base64. What is `null` counts as not there.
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

/// Why a value is not the message that it should be.
package struct EnvoyMessageError: Error, Equatable, CustomStringConvertible {
  /// Where in the message, such as `filterChains[0].filters[1]`; "" for the message itself.
  package private(set) var path = ""
  package let reason: String

  init(_ reason: String) { self.reason = reason }

  static var tooDeep: EnvoyMessageError {
    EnvoyMessageError("more than \(EnvoyMessages.depthLimit) messages in each other")
  }

  /// The same error, seen from the message or list that `place` is in.
  func within(_ place: String) -> EnvoyMessageError {
    var error = self
    error.path = path.isEmpty || path.hasPrefix("[") ? place + path : "\(place).\(path)"
    return error
  }

  package var description: String { path.isEmpty ? reason : "\(path): \(reason)" }
}
