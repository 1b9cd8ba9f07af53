/// The ARN of an AWS role or user: `arn:PARTITION:iam::ACCOUNT:role/PATH/NAME`.
package struct AWSResourceName: Sendable, Equatable {
  var partition: String
  package var service: String
  package var account: String
  /// `role`, `user`, `assumed-role`
  package var kind: String
  /// The path between slashes; "" if there is none.
  var path: String
  package var name: String
  /// The session of an assumed role.
  var session = ""

  package init?(_ text: String) {
    let parts = text.split(separator: ":", maxSplits: 5, omittingEmptySubsequences: false).map(String.init)
    guard parts.count == 6, parts[0] == "arn", !parts[1].isEmpty, ["iam", "sts"].contains(parts[2]),
      parts[3].isEmpty, !parts[4].isEmpty
    else { return nil }
    partition = parts[1]
    service = parts[2]
    account = parts[4]
    let resource = parts[5].split(separator: "/", omittingEmptySubsequences: false).map(String.init)
    guard resource.count >= 2, let last = resource.last, !last.isEmpty else { return nil }
    kind = resource[0]
    switch kind {
    case "assumed-role":
      guard resource.count == 3 else { return nil }
      path = ""
      name = resource[1]
      session = last
    case "role", "user":
      path = resource[1..<resource.count - 1].joined(separator: "/")
      name = last
    default: return nil
    }
  }

  /// The ARN of the role or user without its path, as returned by `sts:GetCallerIdentity`.
  package var canonical: String { "arn:\(partition):iam::\(account):\(kind == "assumed-role" ? "role" : kind)/\(name)" }
}
