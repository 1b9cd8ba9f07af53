package import ProconsulHCL

/// One rule of a policy.
package struct Rule: Sendable, Equatable {
  package var resource: RuleResource
  /// Whether it applies to all names with the prefix `name`.
  package var isPrefix = false
  /// "" for resources without names.
  package var name = ""
  package var level: AccessLevel
  /// For service rules: the access level for intentions; nil to derive it from `level`.
  package var intentions: AccessLevel?
  /// The position in the text.
  package var position = HCLPosition.start

  package init(_ resource: RuleResource, _ level: AccessLevel) {
    self.resource = resource
    self.level = level
  }
}

/// The parsed rules of a policy.
package struct PolicyRules: Sendable, Equatable {
  package var rules: [Rule] = []
  /// Warnings about parts that were accepted but grant nothing.
  package var warnings: [String] = []

  package init() {}

  /// Parses the rules of a policy, in HCL or JSON.
  ///
  /// For the wrapped form (`Name = "…"`, `Rules = <<EOF … EOF`), parses the rules inside.
  package init(_ text: String) throws(RuleError) {
    var parser = RuleParser()
    try parser.parse(text)
    rules = parser.rules
    warnings = parser.warnings
  }
}
