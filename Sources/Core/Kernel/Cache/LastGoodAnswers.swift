import Model
package import NIOCore

/// A query whose last good answer a client agent keeps for the time when no server answers.
package protocol KeptQuery: ReadQuery {}

extension KeptQuery {
  package static var isKept: Bool { true }
  package var keptHash: Int { request.messagePack.hashValue }
}

extension KeptQuery where Self: Hashable {
  package var keptHash: Int { hashValue }
}

/// What the agent's cache and its certificates need of the last good answers.
package protocol LastGoodAnswers: Sendable {
  /// Whether no server answers.
  var isOutage: Bool { get }

  /// Reads with `ask`, and answers with the last good answer instead if no server does.
  func read<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<CachedAnswer<Query.Reply>, ServerError>) -> Void,
    ask:
      @escaping @Sendable (
        QueryOptions, _ completion: @escaping @Sendable (Result<CachedAnswer<Query.Reply>, ServerError>) -> Void
      ) -> (any PendingQuery)?
  ) -> (any PendingQuery)?

  /// Keeps something that the servers gave to a token, other than the answer to a query; nil forgets it.
  func keep(_ bytes: [UInt8]?, named name: String, token: String)
  func kept(named name: String, token: String) -> [UInt8]?
}

package enum LastGood {
  /// How long a read waits for the servers before it takes the last good answer. Resolvers of DNS wait 2 s or more.
  package static let patience = TimeAmount.seconds(1)
}
