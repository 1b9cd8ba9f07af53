import Model
import NIOCore
import ProconsulKernel
import ProconsulProxyConfiguration
import ProconsulSubjects
import Synchronization

/// What proxies depend on, each question followed once for all proxies with the same token.
final class Followers: Sendable {
  /// How long an answer is kept current that nobody needs: a proxy may ask for it again.
  private static let grace = TimeAmount.seconds(30)

  private let cache: AgentCache
  private let leaves: LeafCertificates
  private let loop: any EventLoop
  /// Nil once the agent ends. Whoever is still at work then gets no answers, and nobody asks for them.
  private let table = Mutex<[CacheKey: any AnyFollower]?>([:])

  init(cache: AgentCache, leaves: LeafCertificates, on loop: any EventLoop) {
    self.cache = cache
    self.leaves = leaves
    self.loop = loop
  }

  var count: Int { table.withLock { $0?.count ?? 0 } }

  /// The latest answer to a query.
  fileprivate func follower<Query: CacheableQuery>(
    _ query: Query, in datacenter: String, token: String, for dependent: any Dependent
  ) -> FollowedAnswer<Query.Reply> {
    read(CacheKey(query: query, datacenter: datacenter, token: token), for: dependent) { [cache, loop] in
      Follower(Query.method, on: loop, waits: Query.cacheMode == .followed) { minIndex, loop, completion in
        var options = QueryOptions()
        options.datacenter = datacenter
        options.token = token
        options.consistency = .stale
        options.minIndex = minIndex
        options.maxTime = BlockingTime.maximumWait
        return cache.follow(query, options, on: loop) { completion($0.map(\.answer)) }
      }
    }
  }

  /// The certificate of a service.
  fileprivate func certificate(
    of service: String, hosts: [String], token: String, for dependent: any Dependent
  ) -> FollowedAnswer<IssuedCertificate> {
    read(CacheKey(query: LeafQuestion(service: service, hosts: hosts), datacenter: "", token: token), for: dependent) {
      [leaves, loop] in
      Follower("ConnectCA.Sign", on: loop, waits: true) { minIndex, loop, completion in
        leaves.certificate(
          for: service, hosts: hosts, token: token, minIndex: minIndex, maxTime: BlockingTime.maximumWait, on: loop,
          completion)
      }
    }
  }

  private struct LeafQuestion: Hashable, Sendable {
    var service: String
    var hosts: [String]
  }

  private func read<Reply>(
    _ key: CacheKey, for dependent: any Dependent, _ make: () -> Follower<Reply>
  ) -> FollowedAnswer<Reply> {
    let (found, begins) = table.withLock { table -> (FollowedAnswer<Reply>, Bool) in
      if let follower = table?[key] as? Follower<Reply> {
        return (FollowedAnswer(follower, for: dependent), false)
      }
      let follower = make()
      table?[key] = follower
      return (FollowedAnswer(follower, for: dependent), table != nil)
    }
    if begins { found.follower.begin() }
    return found
  }

  /// Nobody is told any more of the changes of these answers on behalf of `dependent`.
  func release(_ followers: [any AnyFollower], _ dependent: any Dependent) {
    for follower in followers { follower.release(dependent) }
    let unused = followers.filter { !$0.isNeeded }.map { (follower: $0, reads: $0.reads) }
    guard !unused.isEmpty, table.withLock({ $0 != nil }) else { return }
    // A built-in proxy lets go of everything between two of its requests: only what nobody has read since is dropped.
    loop.scheduleTask(in: Self.grace) { [weak self] in
      self?.drop(unused.filter { $0.follower.reads == $0.reads }.map(\.follower))
    }
  }

  private func drop(_ followers: [any AnyFollower]) {
    if followers.isEmpty { return }
    let ids = Set(followers.map { ObjectIdentifier($0) })
    let ended = table.withLock { table in
      let ended = (table ?? [:]).filter { ids.contains(ObjectIdentifier($0.value)) && !$0.value.isNeeded }
      for key in ended.keys { table?[key] = nil }
      return Array(ended.values)
    }
    for follower in ended { follower.end() }
  }

  func stop() {
    let all = table.withLock { table in
      defer { table = nil }
      return Array((table ?? [:]).values)
    }
    for follower in all { follower.end() }
  }
}

/// An answer as it was when it was read, and where later ones come from.
private struct FollowedAnswer<Reply: Sendable> {
  let follower: Follower<Reply>
  let reply: Reply?
  let isAnswered: Bool

  init(_ follower: Follower<Reply>, for dependent: any Dependent) {
    self.follower = follower
    (reply, isAnswered) = follower.read(for: dependent)
  }
}

/// The inputs of one run of a function that makes something for a proxy.
struct FollowedInputs: ProxyInputs {
  private let followers: Followers
  private let token: String
  private let dependent: any Dependent
  /// What the run asked for.
  private(set) var used: [ObjectIdentifier: any AnyFollower] = [:]
  /// What it needs and has not got yet.
  private(set) var missing: Set<String> = []
  /// Whether it has gone without an answer that is on its way, such as the instances of another datacenter.
  private(set) var isProvisional = false

  init(_ followers: Followers, token: String, for dependent: any Dependent) {
    self.followers = followers
    self.token = token
    self.dependent = dependent
  }

  mutating func answer<Query: CacheableQuery>(
    _ query: Query, in datacenter: String, isRequired: Bool
  ) -> Query.Reply? {
    take(followers.follower(query, in: datacenter, token: token, for: dependent), isRequired: isRequired)
  }

  mutating func certificate(of service: String, hosts: [String]) -> IssuedCertificate? {
    take(followers.certificate(of: service, hosts: hosts, token: token, for: dependent), isRequired: true)
  }

  private mutating func take<Reply>(_ answer: FollowedAnswer<Reply>, isRequired: Bool) -> Reply? {
    used[ObjectIdentifier(answer.follower)] = answer.follower
    if isRequired, !answer.isAnswered { missing.insert(answer.follower.subject) }
    if !answer.isAnswered, !answer.follower.isFailing { isProvisional = true }
    return answer.reply
  }
}
