import ConsulClient
import Model

/// Tells who loses a policy or role without having a link to it: all tokens of the namespaces that have it as a default.
struct NamespaceDefaults {
  private var names: [String] = []

  /// Has to be made before the deletion, which removes the links.
  ///
  /// - Parameter id: of a policy or a role.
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
