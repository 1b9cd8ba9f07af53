import Model
import ProconsulEnvoyMessages

extension Dynamic {
  /// A message with the given fields, omitting nil values.
  static func message(_ fields: KeyValuePairs<String, Dynamic?>) -> Dynamic { .object(DynamicObject()).with(fields) }

  /// A message with an `@type`, for an `Any` field.
  static func typed(_ type: String, _ fields: KeyValuePairs<String, Dynamic?> = [:]) -> Dynamic {
    (["@type": .string("type.googleapis.com/envoy.extensions.\(type)")] as Dynamic).with(fields)
  }

  /// A named filter or other extension with a typed configuration.
  static func part(
    _ name: String, _ type: String, _ settings: KeyValuePairs<String, Dynamic?> = [:]
  ) -> Dynamic {
    .message(["name": .string(name), "typedConfig": .typed(type, settings)])
  }

  /// The message with additional fields, omitting nil values.
  func with(_ fields: KeyValuePairs<String, Dynamic?>) -> Dynamic {
    var message = object ?? DynamicObject()
    for case (let name, let value?) in fields { message.append(name, value) }
    return .object(message)
  }

  /// Negative durations are clamped to zero.
  static func duration(_ time: GoDuration) -> Dynamic {
    let (seconds, rest) = max(time.nanoseconds, 0).quotientAndRemainder(dividingBy: 1_000_000_000)
    return .string(EnvoyDuration(seconds: seconds, nanoseconds: Int32(rest)).text)
  }
}

/// Fields that are omitted when they are empty.
extension Optional where Wrapped == Dynamic {
  static func text(_ text: String) -> Dynamic? { text.isEmpty ? nil : .string(text) }
  static func flag(_ flag: Bool) -> Dynamic? { flag ? true : nil }
  static func number(_ number: some BinaryInteger) -> Dynamic? { number == 0 ? nil : .int(Int64(clamping: number)) }
  static func list(_ elements: [Dynamic]) -> Dynamic? { elements.isEmpty ? nil : .array(elements) }
  static func list(_ texts: [String]) -> Dynamic? { .list(texts.map { .string($0) }) }
}

extension Dynamic {
  /// The fields of both messages.
  func followed(by other: Dynamic) -> Dynamic {
    guard case .object(let first) = self, case .object(let second) = other else { return self }
    return .object(DynamicObject((first.members + second.members).map { (key: $0.key, value: $0.value) }))
  }
}
