import Model
import NIOCore
import ProconsulACL
import ProconsulAuthorization
import Synchronization

/// Resolves tokens on a server that may lag behind the leader, so that a new token works on all servers immediately.
///
///     request ── in local state, or a recent miss? ──yes──▶ resolve locally
///                  └─no──▶ CatchUp with the leader ──▶ resolve locally
final class CatchUpTokenResolver: AuthorizerResolver {
  /// How long an unknown secret is not looked up again. A token created meanwhile arrives through the log.
  private static let missLifetime = TimeAmount.seconds(10)
  /// Maximum number of recorded misses; the record is cleared when full.
  private static let limit = 4096

  private let own: TokenResolver
  /// Resolves the token in the end; may use more than this server's state.
  private let resolver: any AuthorizerResolver
  private let catchUp: CatchUp
  private let clock: @Sendable () -> NIODeadline
  private let isBehind: @Sendable () -> Bool
  private let recentMisses = Mutex<[Secret: NIODeadline]>([:])

  /// - Parameter isBehind: whether the leader may have tokens that this server lacks.
  init(
    _ own: TokenResolver, or resolver: any AuthorizerResolver, _ catchUp: CatchUp,
    clock: @escaping @Sendable () -> NIODeadline = { .now() }, isBehind: @escaping @Sendable () -> Bool
  ) {
    self.own = own
    self.resolver = resolver
    self.catchUp = catchUp
    self.clock = clock
    self.isBehind = isBehind
  }

  func authorizer(for token: String) throws(AccessControlError) -> any Authorizer {
    do {
      let authorizer = try resolver.authorizer(for: token)
      own.settings.usage?.noteResolved(token)
      return authorizer
    } catch {
      // Clients give up on a token that is denied, but retry after other errors.
      throw catchUp.isWaitingForState ? .unavailable : error
    }
  }

  func knows(_ token: String) -> Bool { !mayExistOnLeader(token) && resolver.knows(token) }

  func find(_ token: String, _ done: @escaping @Sendable () -> Void) {
    let resume: @Sendable () -> Void = { [resolver] in
      if resolver.knows(token) { done() } else { resolver.find(token, done) }
    }
    guard mayExistOnLeader(token) else { return resume() }
    catchUp.run { [self] _ in
      recentMisses.withLock { recentMisses in
        if recentMisses.count >= Self.limit { recentMisses.removeAll() }
        recentMisses[Secret(token)] = clock()
      }
      resume()
    }
  }

  func lifetime(of token: String) -> Int64? { resolver.lifetime(of: token) }

  /// Whether the leader may have a token with this secret that has not arrived here yet.
  private func mayExistOnLeader(_ token: String) -> Bool {
    guard !token.isEmpty, isBehind(), !own.contains(token) else { return false }
    return recentMisses.withLock { $0[Secret(token)].map { $0 + Self.missLifetime <= clock() } ?? true }
  }
}
