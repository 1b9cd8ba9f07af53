import Model
import ProconsulMeshRules
import Testing

/// A body and the reason for its rejection.
struct Refusal: CustomTestStringConvertible {
  var body: String
  var text: String

  init(_ body: String, _ text: String) {
    self.body = body
    self.text = text
  }

  var testDescription: String { text }
}

/// A body and the stored entry without server-side fields.
struct Normalization: CustomTestStringConvertible {
  var body: String
  var stored: String

  init(_ body: String, _ stored: String) {
    self.body = body
    self.stored = stored
  }

  var testDescription: String { body }
}

func json(_ text: String) throws -> Dynamic { try Dynamic(json: Array(text.utf8)) }

/// Decodes a body and prepares the entry; returns the error, nil on success.
func preparation(of body: String) -> String? {
  do {
    _ = try ConfigEntry(body: try json(body)).prepared()
    return nil
  } catch {
    return "\(error)"
  }
}

/// The stored entry for a body, with members in the order of the API.
func stored(_ body: String) throws -> String {
  let entry = try ConfigEntry(body: try json(body)).prepared()
  var writer = JSONWriter()
  entry.encodeJSON(&writer)
  guard case .object(let members) = try Dynamic(json: writer.finish()) else { return "" }
  let servers: Set<String> = ["Hash", "CreateIndex", "ModifyIndex", "Status"]
  return flat(.object(DynamicObject(members.filter { !servers.contains($0.key) })))
}

/// The text without white space between its parts.
func compact(_ text: String) throws -> String { flat(try json(text)) }

/// JSON with the original order of members.
private func flat(_ value: Dynamic) -> String {
  switch value {
  case .object(let members): "{" + members.map { "\($0.key): \(flat($0.value))" }.joined(separator: ", ") + "}"
  case .array(let elements): "[" + elements.map(flat).joined(separator: ", ") + "]"
  default: value.json
  }
}
