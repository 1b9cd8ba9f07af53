import Logging
import Model
import NIOCore
import ProconsulKernel
import ProconsulStore

/// What the parts of the peering task share. All of them run on `loop`.
struct PeeringContext: Sendable {
  /// How many commands of one peer wait in the log at a time. The writes of local clients queue behind no more than these.
  static let window = 256

  let datacenter: String
  let store: StateStore
  /// The default namespace of the partition whose peerings these are.
  let scope: Scope
  let proposals: LeaderProposals
  let loop: any EventLoop
  let logger: Logger
  /// In nanoseconds.
  let now: @Sendable () -> UInt64
  let transport: (any PeerTransport)?
  /// How this cluster introduces itself.
  let remote: PeeringRemote
  let hasTenancy: Bool
  let reports = StreamReports()

  init(_ settings: PeeringSettings, _ leader: LeaderContext) {
    datacenter = leader.datacenter
    store = leader.store
    scope = leader.scope
    proposals = leader.proposals
    loop = settings.loop ?? leader.loop
    logger = leader.logger
    now = leader.now
    transport = settings.transport
    hasTenancy = settings.hasTenancy
    var remote = PeeringRemote()
    remote.datacenter = leader.datacenter
    remote.partition = leader.scope.partitionOrEmpty
    remote.locality = settings.locality
    self.remote = remote
  }

  var current: StateSnapshot { store.current.in(scope) }

  var acceptsNamespaces: Bool { hasTenancy && proposals.obstacle(to: .namespaces) == nil }

  func logger(for peering: Peering) -> Logger {
    var logger = logger
    logger[metadataKey: "peer_name"] = "\(peering.name)"
    if !scope.isDefault { logger[metadataKey: "partition"] = "\(scope.partition)" }
    return logger
  }

  /// Logs commands in order, one window at a time, until one fails or they are no longer wanted.
  func commit(
    _ commands: ArraySlice<Command>, while isWanted: @escaping () -> Bool = { true },
    _ completion: @escaping (ServerError?) -> Void
  ) {
    guard !commands.isEmpty, isWanted() else { return completion(nil) }
    let results = commands.prefix(Self.window).map { command in
      let result = loop.makePromise(of: Bool.self)
      proposals.propose(command) { outcome in result.completeWith(Result { try outcome.get().success(prefix: "") }) }
      return result.futureResult
    }
    EventLoopFuture.whenAllComplete(results, on: loop).assumeIsolated().whenSuccess { results in
      for case .failure(let error) in results { return completion(ServerError(any: error)) }
      commit(commands.dropFirst(Self.window), while: isWanted, completion)
    }
  }

  func commit(_ command: PeeringCommand, _ completion: @escaping (ServerError?) -> Void) {
    commit([Command(command)], completion)
  }
}
