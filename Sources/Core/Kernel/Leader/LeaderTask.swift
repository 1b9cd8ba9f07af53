import Basics
import Logging
import Model
import NIOCore
import ProconsulStore

/// Work that a server does while it leads, such as expiring sessions. No method may block.
package protocol LeaderTask: AnyObject, Sendable {
  /// This server has become the leader and applied all earlier entries. It may be called again without `stopLeading`.
  func startLeading()
  /// Also called on servers that were not leading.
  func stopLeading()
  /// A snapshot was restored while this server leads. The default calls `startLeading`.
  func stateReplaced()
  /// The outdated servers that held up some command are gone. The default calls `startLeading`.
  func resume()
  /// Called on the leader after each batch of commands, on the thread that applies it.
  func applied(_ batch: AppliedBatch)
}

extension LeaderTask {
  package func stateReplaced() { startLeading() }
  package func resume() { startLeading() }
  package func applied(_ batch: AppliedBatch) {}
}

/// The commands that became one version of the state, in the order of the log.
package struct AppliedBatch: Sendable {
  package private(set) var entries: [(command: Command, result: CommandResult, index: UInt64)] = []

  /// The types of their bodies, each once. Every task asks for its own after every batch, and mostly there are none.
  private var types: [ObjectIdentifier] = []

  /// The result of applying the batch in each other namespace that it may have changed.
  package private(set) var namespaces: [Scope: AppliedBatch] = [:]

  package init() {}

  /// A command that changes a namespace from outside, such as the removal of a node, appears there as an `IgnoredCommand`.
  ///
  /// - Parameter scopes: `StateTransaction.enteredScopes` after the command.
  package mutating func record(_ command: Command, _ result: CommandResult, index: UInt64, in scopes: Set<Scope> = []) {
    func seen(from scope: Scope) -> Command {
      scope == command.scope ? command : Command(IgnoredCommand(type: command.type))
    }
    append(seen(from: .default), result, index: index)
    for scope in scopes { namespaces[scope, default: AppliedBatch()].append(seen(from: scope), result, index: index) }
  }

  private mutating func append(_ command: Command, _ result: CommandResult, index: UInt64) {
    entries.append((command, result, index))
    let type = ObjectIdentifier(Swift.type(of: command.body))
    if !types.contains(type) { types.append(type) }
  }

  /// The commands of one type.
  package func commands<Body: LogCommand>(_ type: Body.Type) -> [(command: Body, result: CommandResult)] {
    guard types.contains(ObjectIdentifier(type)) else { return [] }
    return entries.compactMap { entry in entry.command.as(type).map { ($0, entry.result) } }
  }
}

/// The inputs from which subjects create their leader tasks, once per server.
package struct LeaderContext: Sendable {
  package let datacenter: String
  package let store: StateStore
  package private(set) var proposals: LeaderProposals
  /// The namespace that the tasks work in.
  package private(set) var scope = Scope.default
  /// Nil in the primary datacenter.
  package let secondary: SecondaryDatacenter?
  /// Runs the timers of all tasks.
  package let loop: any EventLoop
  package let logger: Logger
  /// The clock of `loop`, in nanoseconds.
  package let now: @Sendable () -> UInt64
  /// The clock that decides when keys and tokens expire.
  package var wallClock: @Sendable () -> Timestamp = WallClock.now
  /// Whether this server may answer as the leader at this moment.
  package let holdsLease: @Sendable () -> Bool
  /// The settings of the subjects. What subjects add here reaches their writes as `WriteContext.components`.
  package var components: Components
  package private(set) var tasks: [any LeaderTask] = []

  package init(
    datacenter: String, store: StateStore, proposals: LeaderProposals, secondary: SecondaryDatacenter?,
    loop: any EventLoop, logger: Logger, now: @escaping @Sendable () -> UInt64,
    holdsLease: @escaping @Sendable () -> Bool, components: Components
  ) {
    self.datacenter = datacenter
    self.store = store
    self.proposals = proposals
    self.secondary = secondary
    self.loop = loop
    self.logger = logger
    self.now = now
    self.holdsLease = holdsLease
    self.components = components
  }

  /// The latest state, as seen from `scope`.
  package var current: @Sendable () -> StateSnapshot { { [store, scope] in store.current.in(scope) } }

  /// A copy of the context for the tasks of one namespace. It starts without tasks.
  package func `in`(_ scope: Scope) -> LeaderContext {
    var context = self
    context.scope = scope
    context.proposals = proposals.in(scope)
    context.tasks = []
    return context
  }

  /// Adds a task, and makes it a component.
  package mutating func add<Work: LeaderTask>(_ task: Work) {
    tasks.append(task)
    components[Work.self] = task
  }
}
