import Model

/// The built-in policies.
package enum BuiltinPolicies {
  package static let management = policy(
    id: ACLPolicy.managementID, name: "global-management",
    description: MatchedPhrase.Stored.globalManagementPolicy, rules: rules(.write))

  package static let readOnly = policy(
    id: ACLPolicy.readOnlyID, name: "builtin/global-read-only",
    description: MatchedPhrase.Stored.globalReadOnlyPolicy, rules: rules(.read))

  package static let all = [management, readOnly]

  /// The policy that each new namespace gets for its administrators. They may edit or delete it.
  package static func namespaceManagement(id: String) -> ACLPolicy {
    let rules = """
      acl = "write"
      key_prefix "" { policy = "write" }
      node_prefix "" { policy = "read" }
      session_prefix "" { policy = "write" }
      service_prefix "" {
        policy     = "write"
        intentions = "write"
      }

      """
    return policy(id: id, name: "namespace-management", description: "Everything within this namespace", rules: rules)
  }

  /// The policy that each new partition gets for its administrators.
  package static func partitionManagement(id: String) -> ACLPolicy {
    let rules = """
      mesh    = "write"
      peering = "write"
      agent_prefix "" {
        policy = "write"
      }
      node_prefix "" {
        policy = "write"
      }
      namespace_prefix "" {
        policy = "write"
        acl    = "write"
        key_prefix "" {
          policy = "write"
        }
        session_prefix "" {
          policy = "write"
        }
        service_prefix "" {
          policy     = "write"
          intentions = "write"
        }
      }
      """
    return policy(
      id: id, name: "partition-management", description: "Everything within this partition", rules: rules,
      hasBlocks: true)
  }

  private static func policy(id: String, name: String, description: String, rules: String, hasBlocks: Bool = false)
    -> ACLPolicy
  {
    var policy = ACLPolicy()
    policy.id = id
    policy.name = name
    policy.description = description
    policy.rules = rules
    policy.appliesNamespaceBlocks = hasBlocks
    policy.hash = policy.contentHash
    return policy
  }

  /// One rule for every resource. The policy's hash covers this text, so every byte matters.
  private static func rules(_ level: AccessLevel) -> String {
    let scalars: Set<String> = ["acl", "keyring", "operator", "mesh", "peering"]
    let resources = [
      "acl", "agent", "event", "key", "keyring", "node", "operator", "mesh", "peering", "query", "service", "session",
    ]
    return resources.map { resource in
      if scalars.contains(resource) { return "\n\(resource) = \"\(level.rawValue)\"" }
      let intentions = resource == "service" ? "\n\tintentions = \"\(level.rawValue)\"" : ""
      return "\n\(resource)_prefix \"\" {\n\tpolicy = \"\(level.rawValue)\"\(intentions)\n}"
    }.joined()
  }
}
