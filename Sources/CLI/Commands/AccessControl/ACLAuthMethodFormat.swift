import Model

/// How auth methods and binding rules are printed.
enum ACLAuthMethodFormat {
  private static func indexes(_ create: UInt64, _ modify: UInt64, width: Int = 13, indent: String = "") -> [String] {
    [("Create Index:", create), ("Modify Index:", modify)].map { name, value in
      let padding = String(repeating: " ", count: max(width + 1 - name.count, 1))
      return "\(indent)\(name)\(padding)\(value)"
    }
  }

  static func text(_ method: ACLAuthMethod, showsMeta: Bool) -> String {
    var lines = ["Name:          \(method.name)", "Type:          \(method.type)"]
    lines += ACLFormat.namespace(method.scope, width: 15)
    if !method.displayName.isEmpty { lines.append("DisplayName:   \(method.displayName)") }
    lines.append("Description:   \(method.description)")
    if method.maxTokenTTL != .zero { lines.append("MaxTokenTTL:   \(method.maxTokenTTL)") }
    if !method.tokenLocality.isEmpty { lines.append("TokenLocality: \(method.tokenLocality)") }
    if !method.tokenNameFormat.isEmpty { lines.append("TokenNameFormat: \(method.tokenNameFormat)") }
    if !method.namespaceRules.isEmpty { lines.append("NamespaceRules:") }
    for rule in method.namespaceRules {
      lines += ["   Selector:      \(rule.selector)", "   BindNamespace: \(rule.bindNamespace)"]
    }
    if showsMeta { lines += indexes(method.createIndex, method.modifyIndex, width: 14) }
    let config = Array(Dynamic.object(method.config.members).json.utf8).withUnsafeBytes { prettyJSON($0, indent: "  ") }
    return Lines.block(lines + ["Config:"]) + String(decoding: config, as: UTF8.self)
  }

  static func text(_ methods: [ACLAuthMethodListStub], showsMeta: Bool) -> String {
    Lines.block(
      methods.flatMap { method in
        var lines = ["\(method.name):", "   Type:         \(method.type)"]
        lines += ACLFormat.namespace(method.scope, indent: "   ")
        if !method.displayName.isEmpty { lines.append("   DisplayName:  \(method.displayName)") }
        lines.append("   Description:  \(method.description)")
        if showsMeta { lines += indexes(method.createIndex, method.modifyIndex, indent: "   ") }
        return lines
      })
  }

  private static func fields(_ rule: ACLBindingRule, indent: String, showsMeta: Bool) -> [String] {
    var lines = ["\(indent)AuthMethod:   \(rule.authMethod)", "\(indent)Description:  \(rule.description)"]
    lines.append("\(indent)BindType:     \(rule.bindType)")
    lines.append("\(indent)BindName:     \(rule.bindName)")
    if let variables = rule.bindVars { lines += ["\(indent)BindVars:", "\(indent)   Name: \(variables.name)"] }
    lines.append("\(indent)Selector:     \(rule.selector)")
    if showsMeta { lines += indexes(rule.createIndex, rule.modifyIndex, indent: indent) }
    return lines
  }

  static func text(_ rule: ACLBindingRule, showsMeta: Bool) -> String {
    Lines.block(["ID:           \(rule.id)"] + fields(rule, indent: "", showsMeta: showsMeta))
  }

  static func text(_ rules: [ACLBindingRule], showsMeta: Bool) -> String {
    Lines.block(rules.flatMap { ["\($0.id):"] + fields($0, indent: "   ", showsMeta: showsMeta) })
  }

  /// With variables named as in the flag.
  static func json(_ rule: ACLBindingRule) -> Dynamic {
    guard var object = ACLFormat.json(rule).object else { return .null }
    if let name = object["BindVars"]?["name"] { object["BindVars"] = ["Name": name] }
    return .object(object)
  }
}
