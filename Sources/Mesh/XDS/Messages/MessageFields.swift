import Model
import ProconsulEnvoyMessages

extension Dynamic {
  /// A message of these fields, without those that have no value.
  static func message(_ fields: KeyValuePairs<String, Dynamic?>) -> Dynamic { .object(DynamicObject()).with(fields) }

  /// A message that says of which type it is.
  static func typed(_ type: String, _ fields: KeyValuePairs<String, Dynamic?> = [:]) -> Dynamic {
    (["@type": .string("type.googleapis.com/envoy.extensions.\(type)")] as Dynamic).with(fields)
  }

  /// A filter or another part that Envoy knows by name, with settings of a type of their own.
  static func part(
    _ name: String, _ type: String, _ settings: KeyValuePairs<String, Dynamic?> = [:]
  ) -> Dynamic {
    .message(["name": .string(name), "typedConfig": .typed(type, settings)])
  }

  /// The same message with more fields, except those that have no value.
  func with(_ fields: KeyValuePairs<String, Dynamic?>) -> Dynamic {
    var message = object ?? DynamicObject()
    for case (let name, let value?) in fields { message.append(name, value) }
    return .object(message)
  }

  /// No time is below zero.
  static func duration(_ time: GoDuration) -> Dynamic {
    let (seconds, rest) = max(time.nanoseconds, 0).quotientAndRemainder(dividingBy: 1_000_000_000)
    return .string(EnvoyDuration(seconds: seconds, nanoseconds: Int32(rest)).text)
  }
}

/// Fields that are left out where there is nothing to say.
extension Optional where Wrapped == Dynamic {
  static func text(_ text: String) -> Dynamic? { text.isEmpty ? nil : .string(text) }
  static func flag(_ flag: Bool) -> Dynamic? { flag ? true : nil }
  static func number(_ number: some BinaryInteger) -> Dynamic? { number == 0 ? nil : .int(Int64(clamping: number)) }
  static func list(_ elements: [Dynamic]) -> Dynamic? { elements.isEmpty ? nil : .array(elements) }
  static func list(_ texts: [String]) -> Dynamic? { .list(texts.map { .string($0) }) }
}
