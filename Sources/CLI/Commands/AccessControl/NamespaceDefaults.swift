import ConsulClient
import Model

/// Warns when a deleted policy or role was a default of some namespaces. All tokens of those namespaces lose it,
/// although they have no link to it.
struct NamespaceDefaults {
  private var names: [String] = []

  /// Finds the affected namespaces. Call this before the deletion, because the deletion removes the links.
  ///
  /// - Parameter id: the id of the policy or role that is about to be deleted.
  init(with id: String, _ invocation: Invocation) async {
    guard (try? await invocation.hasTenancy()) == true, let client = try? invocation.quietClient(),
      let namespaces = try? await client.namespaces.list().value
    else { return }
    let roles = (try? await client.acl.roles()) ?? []
    let ids = Set([id] + roles.filter { $0.policies.contains { $0.id == id } }.map(\.id))
    names = namespaces.filter { ($0.defaults.policies + $0.defaults.roles).contains { ids.contains($0.id) } }
      .map(\.name)
  }

  func warnOfLoss(on console: Console) {
    if names.isEmpty { return }
    console.warn(
      "The deleted policy or role applied by default to all tokens of these namespaces, which have now lost it: "
        + "\(names.joined(separator: ", "))")
  }
}
