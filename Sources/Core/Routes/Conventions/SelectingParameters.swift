/// The parameters that choose which data a request is about. A route that ignored one would answer for other data than was asked
/// for, so each is refused unless the route lists it.
package enum SelectingParameters {
  package static let names: Set = [
    "at", "filter", "history", "node-meta", "passing", "peer", "sameness-group", "segment", "tag",
  ]

  package static func refusal(_ query: QueryParameters, on route: Route) -> HTTPError? {
    for (name, value) in query.pairs where names.contains(name) && selects(name, value) {
      if route.documentation.parameters.contains(name) { continue }
      return .badRequest("This route cannot select by ?\(name); remove it")
    }
    return nil
  }

  /// Clients send empty values for options that are not set.
  private static func selects(_ name: String, _ value: String) -> Bool {
    name == "passing" ? GoBool(value)?.isTrue ?? true : !value.isEmpty
  }
}
