import Model

/// A user's template that replaces the generated bootstrap configuration (`envoy_bootstrap_json_tpl`). Of Go's template
/// language, only fields are supported: `{{ .ProxyID }}`.
enum BootstrapTemplate {
  static func fill(_ template: String, _ fields: KeyValuePairs<String, String>) throws(CommandFailure) -> Dynamic {
    let option = "envoy_bootstrap_json_tpl"
    var text = ""
    var rest = template[...]
    while let open = rest.firstRange(of: "{{") {
      text += rest[..<open.lowerBound]
      rest = rest[open.upperBound...]
      guard let close = rest.firstRange(of: "}}") else {
        throw CommandFailure("Invalid proxy option \(option): a {{ is not closed")
      }
      let expression = String(rest[..<close.lowerBound]).trimmed
      guard let field = fields.first(where: { "." + $0.key == expression }) else {
        let known = fields.map { "{{ .\($0.key) }}" }.joined(separator: " and ")
        throw CommandFailure("Invalid proxy option \(option): only \(known) are supported, not {{ \(expression) }}")
      }
      // The value is inserted into a JSON string.
      text += Dynamic.string(field.value).json.dropFirst().dropLast()
      rest = rest[close.upperBound...]
    }
    return try EnvoyOptions.parse(text + rest, option)
  }
}
