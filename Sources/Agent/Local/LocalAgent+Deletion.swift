import Logging
import Model
import NIOCore
import ProconsulChecks
import ProconsulKernel
import ProconsulSystem
import Synchronization

/// What a namespace's local agent knows about the namespace itself.
struct KnownNamespace: Sendable {
  /// The id of the namespace that the registrations belong to; "" until a server has reported it.
  var id = ""
  /// The query that waits for the namespace to be deleted.
  var watch: RepeatedQuery<DeletedNamespaces>?
}

// Registrations made through the API are removed with their namespace, so that a later namespace of the same name does
// not inherit them.
extension LocalAgent {
  /// The longest that a registration waits for the servers. It must succeed even if they are unreachable.
  private static let confirmationTimeout = TimeAmount.seconds(1)

  private var namespaceFile: String? { settings.dataDirectory.map { "\($0)/namespace-id" } }

  /// Reads the namespace id that the last run stored. Must not be called on an event loop.
  func loadNamespace() {
    guard !scope.isDefault, let namespaceFile else { return }
    var reason = "it contains no valid id"
    do {
      let id = String(decoding: try AtomicFile.read(namespaceFile), as: UTF8.self)
      if id.isEmpty || Identifier.isValid(id) { return follow(namespace: id) }
    } catch {
      if error.isMissing { return }
      reason = "\(error)"
    }
    logger.warning(
      "ignoring a damaged file; services stay registered even if their namespace was deleted while the agent was down",
      metadata: ["file": "\(namespaceFile)", "reason": "\(reason)"])
  }

  /// Like `confirmNamespace`, but continues after a short time if there is no response.
  func confirmNamespaceBriefly(token: String, on loop: any EventLoop, _ completion: @escaping @Sendable () -> Void) {
    if scope.isDefault { return completion() }
    let done = loop.makePromise(of: Void.self)
    let timer = loop.scheduleTask(in: Self.confirmationTimeout) { done.succeed() }
    confirmNamespace(token: token) { _ in done.succeed() }
    done.futureResult.whenSuccess {
      timer.cancel()
      completion()
    }
  }

  /// Drops the registrations if their namespace was deleted, and learns the id of the namespace that now has the name.
  ///
  /// - Parameters:
  ///   - token: a token with a permission in the namespace; nil selects the token of any service.
  ///   - completion: receives false if the servers could not be queried.
  func confirmNamespace(token: String? = nil, _ completion: @escaping @Sendable (Bool) -> Void) {
    if scope.isDefault { return completion(true) }
    let known = core.withLock { $0.namespace.id }
    if known.isEmpty { return learnNamespace(replacing: known, token: token, completion) }
    backend.query(DeletedNamespaces(among: [known]), QueryOptions(in: .default), on: loop) { [self] result in
      switch result {
      case .failure(let error): completion(error.isRefusal)
      case .success(let answer) where answer.value.isEmpty: learnNamespace(replacing: known, token: token, completion)
      case .success:
        replaceNamespace(known, by: "") { [self] isDone in
          if isDone { learnNamespace(replacing: "", token: token, completion) } else { completion(false) }
        }
      }
    }
  }

  private func learnNamespace(replacing known: String, token: String?, _ completion: @escaping @Sendable (Bool) -> Void)
  {
    let token = core.withLock { core in
      token.map { core.tokens.token($0, .api) }
        ?? core.state.presentServices.first.map { core.tokens.token($0.token, $0.origin) }
    }
    guard let token else { return completion(true) }
    backend.query(NamespaceIdentity(), QueryOptions(in: scope, token: token), on: loop) { [self] result in
      guard let id = try? result.get().value, !id.isEmpty, id != known else { return completion(true) }
      replaceNamespace(known, by: id) { _ in completion(true) }
    }
  }

  /// - Parameter new: the new namespace id; "" if the old namespace was deleted.
  private func replaceNamespace(_ old: String, by new: String, _ completion: @escaping @Sendable (Bool) -> Void) {
    perform(on: loop) { [logger] result in
      guard case .failure(let error) = result else { return completion(true) }
      logger.error("cannot store the new id of the namespace", metadata: ["error": "\(error)"])
      completion(false)
    } _: { [self] () throws(LocalAgentError) in
      guard core.withLock({ $0.namespace.id == old && !$0.isStopped }) else { return [] }
      if new.isEmpty { try dropRegistrations() }
      try keep(namespace: new)
      follow(namespace: new)
      return []
    }
  }

  private func dropRegistrations() throws(LocalAgentError) {
    for id in core.withLock({ $0.state.presentServices.filter { $0.origin == .api }.map(\.service.id) }) {
      logger.warning("deregistering a service, because its namespace was deleted", metadata: ["service": "\(id)"])
      try remove(service: id)
    }
    updateExposedChecks()
  }

  private func keep(namespace id: String) throws(LocalAgentError) {
    guard let namespaceFile, let folder = settings.dataDirectory else { return }
    do throws(SystemError) {
      try AtomicFile.makeDirectory(folder)
      try AtomicFile.write(Array(id.utf8), to: namespaceFile)
    } catch {
      throw .definition(what: "the id of the namespace", reason: error.description)
    }
  }

  private func follow(namespace id: String) {
    var known = KnownNamespace(id: id)
    if !id.isEmpty {
      known.watch = RepeatedQuery(DeletedNamespaces(among: [id]), in: .default, backend: backend, on: loop) {
        [weak self] answer, done in
        guard let self, !answer.value.isEmpty else { return done(self != nil) }
        // Confirm the deletion, because the server that responded may not have applied a restore yet.
        confirmNamespace(done)
      }
    }
    core.withLock { [known] in exchange(&$0.namespace, with: known) }.watch?.cancel()
    known.watch?.start()
  }
}
