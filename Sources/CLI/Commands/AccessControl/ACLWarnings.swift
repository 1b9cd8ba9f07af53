import ConsulClient
import ProconsulAuthorization

/// Warnings about accepted rules.
enum ACLWarnings {
  static func of(_ rules: String, _ client: ConsulClient) async -> [String] {
    guard let parsed = try? PolicyRules(rules, readsBlocks: true), !parsed.blocks.isEmpty,
      (try? await client.namespaces.read("default")) != nil
    else {
      // On an agent without namespaces, namespace and partition blocks grant nothing.
      return (try? PolicyRules(rules))?.warnings ?? []
    }
    return parsed.warnings
  }
}
