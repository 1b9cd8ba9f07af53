import Model
import ProconsulHCL

/// Why rules are invalid, with the position.
package enum RuleError: Error, Equatable, CustomStringConvertible {
  case syntax(HCLError)
  /// An argument is set twice.
  case repeated(name: String, HCLPosition)
  /// A value of the wrong type, such as a block instead of a string.
  case wrongKind(name: String, expected: String, found: String, HCLPosition)
  /// An invalid access level for a resource without names.
  case scalarLevel(resource: String, found: String)
  /// An invalid access level for a named rule; `kind` is `key_prefix`, for example.
  case level(kind: String, name: String, found: String, HCLPosition)
  case intentions(kind: String, name: String, found: String, HCLPosition)
  case tooManyRules(limit: Int)
  case glob(kind: String, name: String, HCLPosition)
  case tooManyGlobs(limit: Int)
  /// A rule that is wider than one namespace, in a place that allows only rules for one namespace.
  case beyondNamespace(Rule)
  case otherNamespace(String, own: Scope)
  case beyondPartition(Rule)
  case otherPartition(String, own: Scope)

  package var description: String {
    switch self {
    case .syntax(let error): "Failed to parse ACL rules: \(error)"
    case .repeated(let name, let position):
      "Failed to parse ACL rules: At \(position): \"\(name)\" is set twice: remove one"
    case .wrongKind(let name, let expected, let found, let position):
      "Failed to parse ACL rules: At \(position): \(name): expected \(expected), found \(found)"
    case .scalarLevel(let resource, let found): "Invalid \(resource) policy: \"\(found)\" is none of read, write, deny"
    case .level(let kind, let name, let found, let position):
      "Invalid \(kind) policy at \(position), of \"\(name)\": \"\(found)\" is none of "
        + (kind.hasPrefix("key") ? "read, list, write, deny" : "read, write, deny")
    case .intentions(let kind, let name, let found, let position):
      "Invalid \(kind) intentions policy at \(position), of \"\(name)\": \"\(found)\" is none of read, write, deny"
    case .tooManyRules(let limit): "Failed to parse ACL rules: more than \(limit) rules"
    case .glob(let kind, let name, let position):
      "Invalid \(kind) at \(position): \(name.goQuoted) may have at most one * between two slashes, "
        + "and ** only at its end"
    case .tooManyGlobs(let limit): "Failed to parse ACL rules: more than \(limit) glob rules"
    case .beyondNamespace(let rule):
      "Invalid \(rule.resource.rawValue) policy at \(rule.position): the rule applies to more than one namespace. "
        + "Put it into a policy of the default namespace, outside any namespace block"
    case .otherNamespace(let name, let own):
      "A policy in namespace \(own.namespace.goQuoted) cannot have rules for \(name.goQuoted): put them into a policy of the default namespace"
    case .beyondPartition(let rule):
      "Invalid \(rule.resource.rawValue) policy at \(rule.position): the rule applies to more than one partition. "
        + "Put it into a policy of the default partition, outside any partition block"
    case .otherPartition(let name, let own):
      "A policy in partition \(own.partition.goQuoted) cannot have rules for \(name.goQuoted): put them into a policy of the default partition"
    }
  }
}
