import ProconsulAuthorization

/// Warnings about accepted rules.
enum ACLWarnings {
  static func of(_ rules: String) -> [String] { (try? PolicyRules(rules))?.warnings ?? [] }
}
