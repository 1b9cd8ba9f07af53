import Model

/// The naming rules of ACL policies, roles and so on.
package enum ACLNames {
  private static let limit = 128

  /// Why the name of a policy is invalid; nil if it is valid.
  package static func problem(ofPolicy name: String) -> String? {
    if name.isEmpty { return "the policy has no name: set Name" }
    if name.utf8.count > limit { return "the name is too long: use at most \(limit) characters" }
    if name.hasPrefix("/") || name.hasPrefix("builtin/") {
      return "the name starts with '/' or the reserved 'builtin/': choose another one"
    }
    let slashes = name.utf8.count { $0 == UInt8(ascii: "/") }
    guard slashes <= 1, !name.hasSuffix("/"), name.isName(allowing: "-_/") else {
      return "the name is malformed: use letters, digits, '-', '_' and at most one inner '/'"
    }
    return nil
  }

  package static func isValidRole(_ name: String) -> Bool {
    (1...256).contains(name.utf8.count) && name.isName(allowing: "-_")
  }

  package static func isValidAuthMethod(_ name: String) -> Bool {
    (1...limit).contains(name.utf8.count) && name.isName(allowing: "-_")
  }

  /// Whether a name is valid in a service or node identity: lower case, starting and ending with a letter or digit.
  package static func isValidIdentity(_ name: String) -> Bool {
    func isAlphanumeric(_ byte: UInt8) -> Bool { byte.isASCIIDigit || byte.isASCIILowercase }
    guard (1...256).contains(name.utf8.count), let first = name.utf8.first, let last = name.utf8.last else {
      return false
    }
    return isAlphanumeric(first) && isAlphanumeric(last)
      && name.utf8.allSatisfy { isAlphanumeric($0) || $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: "_") }
  }
}
