import Model

/// A user's own text in place of the usual configuration (`envoy_bootstrap_json_tpl`). Of Go's template language it may use
/// fields: `{{ .ProxyID }}`.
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
      // It stands inside of a JSON string.
      text += Dynamic.string(field.value).json.dropFirst().dropLast()
      rest = rest[close.upperBound...]
    }
    return try EnvoyOptions.parse(text + rest, option)
  }
}
