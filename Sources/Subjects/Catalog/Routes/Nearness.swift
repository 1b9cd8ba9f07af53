import ProconsulRoutes

/// The `near` parameter: the node whose neighbours come first.
extension Request {
  /// The address that the client really has, if a proxy told it.
  var sourceAddress: String {
    guard let forwarded = incoming.header("x-forwarded-for"), let first = forwarded.split(separator: ",").first else {
      return incoming.client.address
    }
    return String(first.filter { $0 != " " })
  }

  /// The nodes that the request selects, and which of them come first.
  func selection(_ api: API) -> NodeSelection {
    guard !query.isEmpty else { return NodeSelection() }
    let near = query["near"] ?? ""
    return NodeSelection(
      nodeMeta: nodeMeta, near: near == "_agent" ? api.nodeName : near,
      ip: near == "_ip" ? sourceAddress : "")
  }
}
