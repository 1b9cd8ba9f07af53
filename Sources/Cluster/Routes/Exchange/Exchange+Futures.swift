import NIOCore

extension Exchange {
  /// Answers with an empty body, or with the error.
  package func answer(_ future: EventLoopFuture<Void>) { answer(future) { self.empty() } }

  /// Answers with what `show` makes of the result.
  package func answer<Value: Sendable>(_ future: EventLoopFuture<Value>, _ show: @escaping @Sendable (Value) -> Void) {
    future.whenComplete { [self] result in
      switch result {
      case .success(let value): show(value)
      case .failure(let error): fail(HTTPError(any: error))
      }
    }
  }
}
