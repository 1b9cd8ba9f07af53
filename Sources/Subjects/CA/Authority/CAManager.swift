import Basics
import Logging
package import Model
import NIOCore
import ProconsulCertificates
package import ProconsulKernel
import ProconsulStore
import ProconsulSystem
import Synchronization

/// The leader's part of the cluster's CA. It runs the changes of `PrimaryAuthority` or `SecondaryAuthority`, checks the provider
/// regularly, and has `LeafSigner` sign.
///
/// Changes run one at a time, since each takes several commands. Signing does not wait for them.
package final class CAManager: CertificateSigner {
  typealias Propose = @Sendable (Command, @escaping @Sendable (Result<CommandResult, ServerError>) -> Void) -> Void

  /// The time between checks with the built-in provider, which only prune roots.
  private static let builtInInterval = Duration.seconds(600)
  private static let shortestInterval = Duration.seconds(1)

  private struct State {
    var isLeading = false
    var isExamining = false
    var check: (task: Scheduled<Void>, time: NIODeadline)?
    var health = AuthorityHealth()
    var throttle = LogThrottle(burst: 3, interval: .seconds(60))
    /// In a secondary datacenter, the last roots that the primary has sent to this leader.
    var primaryRoots: CARoots?
  }

  let settings: AuthoritySettings
  package var isPrimary: Bool { settings.isPrimary }
  private let store: StateStore
  private let loop: any EventLoop
  private let logger: Logger
  private let link: PrimaryLink?
  private let obstacle: @Sendable (Command) -> String?
  private let propose: Propose
  private let providers: CAProviders
  private let signer: LeafSigner
  private let changes = SerialTasks()
  private let state = Mutex(State())

  /// - Parameters:
  ///   - link: nil in the primary datacenter.
  ///   - obstacle: names the outdated servers that keep a command out of the log.
  init(
    _ settings: AuthoritySettings, datacenter: String, store: StateStore, loop: any EventLoop, logger: Logger,
    link: PrimaryLink? = nil, obstacle: @escaping @Sendable (Command) -> String? = { _ in nil },
    propose: @escaping Propose
  ) {
    self.settings = settings
    self.store = store
    self.loop = loop
    self.logger = logger
    self.link = link
    self.obstacle = obstacle
    self.propose = propose
    providers = CAProviders(settings, datacenter: datacenter, logger: logger)
    signer = LeafSigner(providers, datacenter: datacenter, settings: settings)
  }

  func startLeading() {
    state.withLock { state in
      state.isLeading = true
      state.health = AuthorityHealth()
      state.primaryRoots = nil
    }
    changes.add { await self.check() }
  }

  func stopLeading() {
    state.withLock { state in
      state.isLeading = false
      state.check?.task.cancel()
      state.check = nil
    }
  }

  /// What is wrong with the provider; nil on followers.
  package var problem: CAProblem? { state.withLock { $0.isLeading ? $0.health.problem : nil } }

  /// Checks an external provider again, and returns the current problem. Blocks the thread for up to two seconds.
  package func examineProvider() -> CAProblem? {
    guard store.current.caConfiguration?.isExternal == true,
      state.withLock({ $0.isLeading && !exchange(&$0.isExamining, with: true) })
    else { return problem }
    let isChecked = Monitor(false)
    changes.add { [self] in
      await check()
      state.withLock { $0.isExamining = false }
      isChecked.withLockAndNotify { $0 = true }
    }
    let deadline = MonotonicClock.now() + 2_000_000_000
    if isChecked.wait(until: deadline, { $0 ? true : nil }) != nil { return problem }
    let silence = CAProviderError(
      .other, "its provider has not answered within 2 s", remedy: "check the provider and the network")
    return problem ?? CAProblem(silence, stopsSigning: false)
  }

  private var isLeading: Bool { state.withLock { $0.isLeading } }
  private var log: CALog { CALog(store: store, propose: propose) }

  private func beginChange() -> AuthorityChange {
    AuthorityChange(settings: settings, providers: providers, log: log, logger: logger, obstacle: obstacle)
  }

  // MARK: Checks

  /// Schedules the next check, unless an earlier one is scheduled.
  private func scheduleCheck(in delay: Duration) {
    let time = loop.now + .nanoseconds(GoDuration(max(delay, Self.shortestInterval)).nanoseconds)
    state.withLock { state in
      guard state.isLeading, state.check.map({ time < $0.time }) ?? true else { return }
      state.check?.task.cancel()
      let task = loop.scheduleTask(deadline: time) { [weak self] in
        guard let self else { return }
        changes.add { await self.check() }
      }
      state.check = (task, time)
    }
  }

  private func check() async {
    let primaryRoots = state.withLock { state in
      state.check?.task.cancel()
      state.check = nil
      return state.primaryRoots
    }
    guard isLeading else { return }
    let check = AuthorityCheck(change: beginChange(), link: link, primaryRoots: primaryRoots)
    let outcome = await check.run()
    guard isLeading else { return }
    let now = MonotonicClock.now()
    let (pause, former, mayLog) = state.withLock { state in
      let former = state.health.problem
      let pause = state.health.check(found: outcome.problem, hasFailed: outcome.hasFailed, now: now)
      return (pause, former, outcome.problem != nil && state.throttle.admit(now: now) != nil)
    }
    if let problem = outcome.problem, mayLog {
      let level: Logger.Level = outcome.hasFailed ? .error : .warning
      logger.log(level: level, "\(Self.summary(problem, store.current))", metadata: ["error": "\(problem.error)"])
    } else if former != nil, problem == nil {
      logger.info("the certificate authority works again")
    }
    let isQuiet = !outcome.hasFailed && store.current.caConfiguration?.isExternal != true
    scheduleCheck(in: isQuiet ? Self.builtInInterval : min(pause, outcome.next ?? pause))
  }

  private static func summary(_ problem: CAProblem, _ state: StateSnapshot) -> String {
    if state.activeCARoot == nil { return "failed to initialize the certificate authority" }
    return problem.stopsSigning ? "the certificate authority cannot sign" : "the certificate authority needs attention"
  }

  // MARK: Changes

  /// Takes over the roots of the primary datacenter.
  func follow(_ primary: CARoots) async throws(ServerError) {
    guard let link else { return }
    defer { scheduleCheck(in: .zero) }
    do {
      try await changes.run { [self] in
        guard isLeading else { throw ServerError.noLeader }
        state.withLock { $0.primaryRoots = primary }
        try await SecondaryAuthority(change: beginChange(), link: link).follow(primary)
      }
    } catch {
      throw ServerError(authority: error)
    }
  }

  /// Changes the configuration. `completion` runs on any thread.
  package func configure(
    _ wanted: CAConfiguration, _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void
  ) {
    changes.add { completion(await Self.outcome { try await self.configure(wanted) }) }
  }

  private func configure(_ wanted: CAConfiguration) async throws {
    let change = beginChange()
    _ = try wanted.options
    // A secondary datacenter stores no configuration before its first intermediate.
    guard let current = change.state.caConfiguration ?? link.map({ _ in settings.initialConfiguration }) else {
      throw ServerError.authorityNotInitialized
    }
    let new = try wanted.replacing(current, isPrimary: isPrimary)
    if let link {
      try await SecondaryAuthority(change: change, link: link).configure(new, replacing: current)
    } else {
      try await PrimaryAuthority(change: change).configure(new, replacing: current)
    }
    state.withLock { state in
      state.health = AuthorityHealth()
      // They may be older than those that the change has fetched.
      state.primaryRoots = nil
    }
    scheduleCheck(in: .zero)
  }

  /// `completion` runs on any thread.
  package func rotate(_ step: RootRotationStep, _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void) {
    changes.add { completion(await Self.outcome { try await self.rotate(step) }) }
  }

  private func rotate(_ step: RootRotationStep) async throws {
    let change = beginChange()
    switch step {
    case .start:
      guard isPrimary else { throw ServerError.invalid("only the primary datacenter creates roots: run this there") }
      try await PrimaryAuthority(change: change).replaceRoot()
    case .finish:
      // A secondary datacenter would get the former roots back from the primary.
      if let link { try await SecondaryAuthority(change: change, link: link).followFinishedRotation() }
      try await change.dropFormerRoots()
    }
  }

  // MARK: Signing

  /// Signs a leaf certificate. `completion` runs on any thread.
  package func sign(
    _ request: LeafSigningRequest, _ completion: @escaping @Sendable (Result<IssuedCertificate, ServerError>) -> Void
  ) {
    if let outage = state.withLock({ $0.health.outage }) { return completion(.failure(ServerError(authority: outage))) }
    Task {
      completion(await Self.outcome { try await self.observed { try await self.signer.sign(request, self.log) } })
    }
  }

  /// Signs a certificate for this server itself. It needs neither a leader nor a log entry: every server has the key, or the
  /// credentials for the provider. `completion` runs on any thread.
  package func certifyServer(_ completion: @escaping @Sendable (Result<IssuedCertificate, ServerError>) -> Void) {
    Task { completion(await Self.outcome { try await self.signer.certifyServer(self.log) }) }
  }

  /// Signs the intermediate CA of another datacenter. `completion` runs on any thread.
  package func certify(
    _ request: IntermediateSigningRequest, _ completion: @escaping @Sendable (Result<String, ServerError>) -> Void
  ) {
    changes.add { completion(await Self.outcome { try await self.certify(request) }) }
  }

  private func certify(_ request: IntermediateSigningRequest) async throws -> String {
    let change = beginChange()
    guard let root = change.state.activeCARoot, let configuration = change.state.caConfiguration else {
      throw ServerError.authorityNotInitialized
    }
    try request.check(trustDomain: "\(configuration.clusterID).consul")
    if let outage = state.withLock({ $0.health.outage }) { throw outage }
    return try await change.provider(for: configuration).sign(request, with: root).pem
  }

  /// Notes whether the provider signs.
  private func observed(_ sign: () async throws -> IssuedCertificate) async throws -> IssuedCertificate {
    do {
      let issued = try await sign()
      state.withLock { $0.health.signed() }
      return issued
    } catch let error as CAProviderError {
      if state.withLock({ $0.health.failedToSign(error, now: MonotonicClock.now()) }) { scheduleCheck(in: .zero) }
      throw error
    }
  }

  private static func outcome<Value>(_ work: () async throws -> Value) async -> Result<Value, ServerError> {
    do {
      return .success(try await work())
    } catch {
      return .failure(ServerError(authority: error))
    }
  }
}

extension ServerError {
  static let authorityNotInitialized = ServerError.rejected("CA is not initialized yet")
}
