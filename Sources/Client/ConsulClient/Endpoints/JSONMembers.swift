import Model

/// Access to fields in JSON responses. Missing and null fields read as the zero value, because older agents omit some; a value
/// of the wrong type is an error.
extension Dynamic {
  private func member<Value: FieldValue>(_ name: String, or nothing: Value) throws(ClientError) -> Value {
    guard let value = self[name] else { return nothing }
    return try value.read(name)
  }

  /// Decodes this value, the field `name` of the response.
  func read<Value: FieldValue>(_ name: String) throws(ClientError) -> Value {
    do throws(DecodingError) {
      return try Value(from: self, DecodingContext(.api, path: name))
    } catch {
      throw .malformedResponse("cannot decode the response: \(error)")
    }
  }

  func text(_ name: String) throws(ClientError) -> String { try member(name, or: "") }
  func number(_ name: String) throws(ClientError) -> UInt64 { try member(name, or: 0) }
  func integer(_ name: String) throws(ClientError) -> Int { try member(name, or: 0) }
  func flag(_ name: String) throws(ClientError) -> Bool { try member(name, or: false) }
  func texts(_ name: String) throws(ClientError) -> [String] { try member(name, or: []) }
  /// An object with string values.
  func textMap(_ name: String) throws(ClientError) -> [String: String] { try member(name, or: [:]) }
  /// An object with integer values.
  func counts(_ name: String) throws(ClientError) -> [String: Int] { try member(name, or: [:]) }
  /// Base64 decoded to bytes.
  func bytes(_ name: String) throws(ClientError) -> [UInt8] { try member(name, or: Bytes()).bytes }

  /// The elements of a list.
  func elements(_ name: String) throws(ClientError) -> [Dynamic] { try member(name, or: []) }
  /// The members of an object.
  func members(_ name: String) throws(ClientError) -> DynamicObject {
    switch self[name] ?? .null {
    case .null: return DynamicObject()
    case .object(let members): return members
    default: throw .malformedResponse("cannot decode the response: \(name) is not an object")
    }
  }

  /// This value as the body of a request.
  var body: [UInt8] {
    Array(json.utf8)
  }
}

extension APIResponse {
  /// The elements of a list response; `null` is an empty list.
  func list() throws(ClientError) -> [Dynamic] {
    switch try json() {
    case .array(let elements): return elements
    case .null: return []
    default: throw .malformedResponse("the response is not a list")
    }
  }

  /// The members of an object response; `null` is an empty object.
  func members() throws(ClientError) -> DynamicObject {
    switch try json() {
    case .object(let members): return members
    case .null: return DynamicObject()
    default: throw .malformedResponse("the response is not an object")
    }
  }

  /// The elements of a list of strings.
  func texts() throws(ClientError) -> [String] {
    var texts: [String] = []
    for element in try list() {
      guard let text = element.string else { throw .malformedResponse("the response is not a list of strings") }
      texts.append(text)
    }
    return texts
  }

  /// Whether the response body is `true`.
  var isTrue: Bool {
    text.trimmed == "true"
  }
}
