import NIOCore

extension Exchange {
  /// Responds with an empty body, or with the error.
  package func respond(_ future: EventLoopFuture<Void>) { respond(future) { self.empty() } }

  /// Calls `show` with the result, or responds with the error.
  package func respond<Value: Sendable>(_ future: EventLoopFuture<Value>, _ show: @escaping @Sendable (Value) -> Void) {
    future.whenComplete { [self] result in
      switch result {
      case .success(let value): show(value)
      case .failure(let error): fail(HTTPError(any: error))
      }
    }
  }
}
