import Logging
import Model
import NIOCore
import ProconsulChecks
import ProconsulKernel
import ProconsulSystem
import Synchronization

/// What the agent of a namespace knows of the namespace itself.
struct KnownNamespace: Sendable {
  /// The id of the namespace that the registrations belong to; "" until a server has told it.
  var id = ""
  /// Waits for its deletion.
  var watch: RepeatedQuery<DeletedNamespaces>?
}

// What was registered through the API ends with its namespace, so that a later one of the same name does not inherit it.
extension LocalAgent {
  /// A registration must succeed without servers, so it waits no longer for them.
  private static let confirmationTimeout = TimeAmount.seconds(1)

  private var namespaceFile: String? { settings.dataDirectory.map { "\($0)/namespace-id" } }

  /// Reads the id from the last run. Must not be called on an event loop.
  func loadNamespace() {
    guard !scope.isDefault, let namespaceFile, let bytes = try? AtomicFile.read(namespaceFile) else { return }
    follow(namespace: String(decoding: bytes, as: UTF8.self))
  }

  /// The same as `confirmNamespace`, but goes on without an answer after a short time.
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

  /// Drops the registrations if their namespace was deleted, and learns the id of the one that has the name now.
  ///
  /// - Parameters:
  ///   - token: has a permission in the namespace; nil for that of any service.
  ///   - completion: is told false if the servers could not be asked.
  func confirmNamespace(token: String? = nil, _ completion: @escaping @Sendable (Bool) -> Void) {
    if scope.isDefault { return completion(true) }
    let known = core.withLock { $0.namespace.id }
    if known.isEmpty { return learnNamespace(replacing: known, token: token, completion) }
    backend.query(DeletedNamespaces(among: [known]), QueryOptions(in: .default), on: loop) { [self] result in
      switch result {
      case .failure(let error):
        completion(error.isRefusal || ErrorChain(error.description).has(MatchedPhrase.unknownMethod))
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

  /// - Parameter new: "" if the old one was deleted.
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
        // The server that has answered may be behind a restore.
        confirmNamespace(done)
      }
    }
    core.withLock { [known] in exchange(&$0.namespace, with: known) }.watch?.cancel()
    known.watch?.start()
  }
}
