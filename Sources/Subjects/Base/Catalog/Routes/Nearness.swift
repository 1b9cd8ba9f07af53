import ProconsulHTTPServer
import ProconsulRoutes

/// The `near` parameter, which sorts by distance from a node.
extension Request {
  /// The client's address, from `X-Forwarded-For` if present.
  var sourceAddress: String {
    guard let forwarded = incoming.header("x-forwarded-for"), let first = forwarded.split(separator: ",").first else {
      return incoming.client.address
    }
    return String(first.filter { $0 != " " })
  }

  /// The request's node filter and sort order.
  func selection(_ api: API) -> NodeSelection {
    guard !query.isEmpty else { return NodeSelection() }
    let near = query["near"] ?? ""
    return NodeSelection(
      nodeMeta: nodeMeta, near: near == "_agent" ? api.nodeName : near,
      ip: near == "_ip" ? sourceAddress : "")
  }
}
