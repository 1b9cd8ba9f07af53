extension AuthorizerResolver {
  /// Finds the accessor ID of a token, for logs; "" if there is none. `found` runs at once, or later on any thread.
  package func accessor(of token: String, _ found: @escaping @Sendable (String) -> Void) {
    if knows(token) { return found(knownAccessor(of: token)) }
    find(token) { found(knownAccessor(of: token)) }
  }

  private func knownAccessor(of token: String) -> String { (try? authorizer(for: token))?.accessorID ?? "" }
}
