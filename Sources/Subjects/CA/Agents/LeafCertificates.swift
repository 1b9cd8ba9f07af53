import Basics
package import Logging
package import Model
package import NIOCore
import ProconsulCertificates
package import ProconsulKernel
import ProconsulTelemetry
import Synchronization

/// The leaf certificates of an agent's services, created on first request. Only the service receives the private key.
/// Certificates are renewed before they expire and after a root rotation: with jitter for blocking queries, and immediately
/// for requests without an index.
///
///     service ── LeafCertificates ──ConnectCA.Sign──▶ Backend
///                       └──────────ConnectCA.Roots──▶ (blocking query)
package final class LeafCertificates: Sendable {
  package struct Settings: Sendable {
    /// After a root rotation, renewals are spread over this time.
    package var rootChangeSpread = TimeAmount.seconds(20)
    /// How long a request without an index waits for the renewal of a certificate that is still valid.
    package var patience = TimeAmount.seconds(5)
    /// Delay after a failed renewal.
    package var retryDelay = TimeAmount.seconds(10)
    /// Idle certificates are renewed like all others, so few are kept.
    package var retention = Retention(countMax: 4096, idleTime: .minutes(5), idleMax: 256, lifetime: .hours(72))

    package init() {}
  }

  /// Used in place of a service name to request the identity that all mesh gateways of a partition share.
  package static let meshGateway = "gateway/mesh"

  package typealias Completion = @Sendable (Result<Answer<IssuedCertificate>, ServerError>) -> Void

  fileprivate struct Key: Hashable {
    var service: ServiceName
    var hosts: [String]
    var token: String

    /// The name under which the certificate is stored among the last good answers.
    var name: String {
      ([service.scope.isDefault ? "certificate" : "certificate in \(service.scope)", service.name] + hosts).map(
        \.goQuoted
      ).joined()
    }
  }

  private struct State {
    var roots: CARoots?
    var rootsIndex: UInt64 = 0
    var following: (any PendingQuery)?
    var isFollowing = false
    var isStopped = false
  }

  private let backend: any Backend
  private let lastGood: (any LastGoodAnswers)?
  private let settings: Settings
  private let loop: any EventLoop
  private let logger: Logger
  private let table: SweptTable<Key, LeafEntry>
  private let state = Mutex(State())

  package init(
    backend: any Backend, on loop: any EventLoop, logger: Logger = Logger(label: "agent.leaf-certs"),
    settings: Settings = Settings(), lastGood: (any LastGoodAnswers)? = nil
  ) {
    self.lastGood = lastGood
    self.backend = backend
    self.loop = loop
    self.logger = logger
    self.settings = settings
    table = SweptTable(settings.retention)
  }

  /// Returns a service's certificate and key, once its index is greater than `minIndex` or `maxTime` has passed. `completion`
  /// runs on `loop`.
  ///
  /// - Parameter hosts: DNS SANs to include besides the identity.
  @discardableResult
  package func certificate(
    for service: ServiceName, hosts: [String] = [], token: String, minIndex: UInt64 = 0, maxTime: GoDuration = .zero,
    on loop: any EventLoop,
    _ completion: @escaping Completion
  ) -> (any PendingQuery)? {
    let key = Key(service: service, hosts: hosts, token: token)
    let entry = state.withLock { state in
      state.isStopped ? nil : table.entry(key, on: self.loop) { LeafEntry(key, owner: self) }
    }
    guard let entry else {
      completion(.failure(.shuttingDown))
      return nil
    }
    let waiter = LeafWaiter(minIndex: minIndex, on: loop, completion)
    let wait = BlockingTime.timeout(maxTime)
    if self.loop.inEventLoop {
      entry.read(waiter, wait: wait)
    } else {
      self.loop.execute { entry.read(waiter, wait: wait) }
    }
    return waiter
  }

  /// Stores the current certificates among the last good answers again. A certificate can be in use for days, during
  /// which its stored copy may expire, be evicted, or be erased because its token was disabled for a while.
  package func prepareForOutage() {
    loop.execute { [self] in
      for entry in entries { entry.keepCertificate() }
    }
  }

  /// Stops all renewals.
  package func shutdown() {
    let following = state.withLock { state in
      state.isStopped = true
      return state.following.take()
    }
    following?.cancel()
    table.endAll()
  }

  package var count: Int { table.count }

  private var entries: [LeafEntry] { table.entries }

  package struct Condition: Sendable, Equatable {
    /// Seconds since 1970.
    package var expiry: Int64
    /// Whether the last attempt to renew it failed.
    package var renewalFails = false
  }

  /// By service. Of the certificates for several tokens or host names, the worst counts.
  package var conditions: [String: Condition] {
    let known = entries.compactMap { entry in entry.condition.withLock { $0 }.map { (entry.key.service.label, $0) } }
    return Dictionary(known) {
      Condition(expiry: min($0.expiry, $1.expiry), renewalFails: $0.renewalFails || $1.renewalFails)
    }
  }

  // MARK: For entries

  fileprivate var timers: any EventLoop { loop }
  fileprivate var limits: Settings { settings }
  fileprivate var afterRootChange: TimeAmount {
    .nanoseconds(.random(in: 0...max(settings.rootChangeSpread.nanoseconds, 1)))
  }

  fileprivate func forget(_ entry: LeafEntry) { table.remove(entry, for: entry.key) }

  fileprivate func keep(_ certificate: IssuedCertificate?, for key: Key) {
    lastGood?.save(data: certificate?.messagePack, named: key.name, token: key.token)
  }

  /// The last certificate that the servers issued, perhaps to an earlier process, if it is still valid.
  fileprivate func savedCertificate(for key: Key) -> IssuedCertificate? {
    let saved = lastGood?.savedData(named: key.name, token: key.token).flatMap {
      try? IssuedCertificate(messagePack: $0)
    }
    return saved.flatMap { $0.validBefore > WallClock.now() ? $0 : nil }
  }

  fileprivate func warn(ofPremature certificate: IssuedCertificate) {
    logger.warning(
      "a new certificate is not valid yet; compare this machine's clock with the leader's",
      metadata: ["service": "\(certificate.service)", "valid_after": "\(certificate.validAfter)"])
  }

  /// The root that signs; nil before the first certificate.
  fileprivate var activeRootID: String? { state.withLock { $0.roots?.activeID } }

  fileprivate typealias Issued = @Sendable (Result<(IssuedCertificate, rootID: String), ServerError>) -> Void

  /// Creates a key and requests a certificate for it.
  ///
  /// - Parameter refreshesRoots: whether to fetch the roots again instead of using the cached ones.
  fileprivate func issue(_ wanted: Key, refreshesRoots: Bool = false, _ completion: @escaping Issued) {
    roots(asksServers: refreshesRoots) { [self] result in
      let roots: CARoots
      do throws(ServerError) {
        roots = try result.get()
      } catch {
        return completion(.failure(error))
      }
      let key: PrivateKey
      let request: SigningRequest
      do throws(CertificatesError) {
        key = try PrivateKey.generate(.p256)
        let kind: SPIFFEIdentity.Kind =
          wanted.service.name == Self.meshGateway
          ? .meshGateway(datacenter: backend.datacenter)
          : .service(namespace: wanted.service.namespace, datacenter: backend.datacenter, name: wanted.service.name)
        let identity = SPIFFEIdentity(trustDomain: roots.trustDomain, kind, partition: wanted.service.partition)
        request = try SigningRequest(
          subject: SubjectName([]), names: AlternativeNames(dnsNames: wanted.hosts, uris: [identity.uri]), key: key)
      } catch {
        return completion(.failure(.rejected("\(error)")))
      }
      backend.write(
        ConnectCASign(signingRequest: request.pem), in: .default, datacenter: "", token: wanted.token, on: loop
      ) {
        [self] result in
        // A restore has replaced the CA, and this agent's roots are outdated.
        if !refreshesRoots, case .failure(.foreignTrustDomain) = result {
          return issue(wanted, refreshesRoots: true, completion)
        }
        completion(
          result.map { issued in
            var issued = issued
            issued.privateKeyPEM = Secret(key.pem)
            return (issued, roots.activeID)
          })
      }
    }
  }

  // MARK: Roots

  /// The current roots, requested from the servers on first use. `completion` runs on this object's loop.
  private func roots(asksServers: Bool, _ completion: @escaping @Sendable (Result<CARoots, ServerError>) -> Void) {
    if !asksServers, let known = state.withLock({ $0.roots }) { return completion(.success(known)) }
    backend.query(ConnectCARoots(), QueryOptions(in: .default), on: loop) { [self] result in
      completion(
        result.flatMap { response in
          guard !response.value.activeID.isEmpty else { return .failure(.rejected("CA is not initialized yet")) }
          take(response)
          return .success(response.value)
        })
    }
  }

  private func take(_ response: Answer<CARoots>) {
    let (isNew, begins) = state.withLock { state in
      let isNew = state.roots.map { $0.activeID != response.value.activeID } ?? false
      state.roots = response.value
      state.rootsIndex = response.index
      defer { state.isFollowing = true }
      return (isNew, !state.isFollowing && !state.isStopped)
    }
    for entry in isNew ? entries : [] { entry.rootChanged() }
    if begins { follow() }
  }

  private func follow() {
    let index = state.withLock { $0.isStopped ? nil : $0.rootsIndex }
    guard let index else { return }
    let query = RepeatedQuery.roots(after: index, backend: backend, on: loop) { [weak self] in self?.take($0) }
    let isStopped = state.withLock { state in
      if !state.isStopped { state.following = query }
      return state.isStopped
    }
    if isStopped { query.cancel() }
  }
}

/// One certificate and the requests that wait for it. Runs on the owner's loop.
private final class LeafEntry: SweptEntry, Sendable {
  /// The state that only the event loop may access.
  private final class Confined {
    var issued: IssuedCertificate?
    var rootID = ""
    var isIssuing = false
    /// Whether `issued` comes from the last good answers. If so, its root is unknown and a new certificate is being
    /// requested.
    var isFromArchive = false
    var renewal: Scheduled<Void>?
  }

  /// `weak let` would need Swift 6.3.
  private struct Owner: Sendable {
    weak var certificates: LeafCertificates?
  }

  let key: LeafCertificates.Key
  let condition = Mutex<LeafCertificates.Condition?>(nil)
  private let weakOwner: Owner
  private var owner: LeafCertificates? { weakOwner.certificates }
  private let box: NIOLoopBoundBox<Confined>
  private var confined: Confined { box.value }
  private let waiters = Mutex<[LeafWaiter]>([])

  init(_ key: LeafCertificates.Key, owner: LeafCertificates) {
    self.key = key
    weakOwner = Owner(certificates: owner)
    box = .makeBoxSendingValue(Confined(), eventLoop: owner.timers)
  }

  var standing: EntryStanding { waiters.withLock { $0.allSatisfy(\.isOver) } ? .ordinary : .inDemand }

  private var isValid: Bool { confined.issued.map { $0.validBefore > WallClock.now() } ?? false }
  /// Whether the root that signed the certificate has been rotated out.
  private var isOutdated: Bool {
    confined.issued != nil && !confined.isFromArchive && owner?.activeRootID != confined.rootID
  }

  func read(_ waiter: LeafWaiter, wait: TimeAmount) {
    guard let owner else { return waiter.finish(.failure(.shuttingDown)) }
    let needsAnother = !isValid || (waiter.minIndex == 0 && (isOutdated || confined.issued?.isPremature() == true))
    if let issued = confined.issued, !needsAnother, issued.modifyIndex > waiter.minIndex {
      return waiter.finish(issued)
    }
    waiters.withLock { waiters in
      waiters.removeAll(where: \.isOver)
      waiters.append(waiter)
    }
    if isValid {
      let deadline = owner.timers.scheduleTask(in: needsAnother ? min(wait, owner.limits.patience) : wait) {
        [weak self, weak waiter] in
        guard let self, let waiter else { return }
        waiters.withLock { $0.removeAll { $0 === waiter } }
        if let issued = confined.issued { waiter.finish(issued) }
      }
      waiter.set(deadline: deadline)
    }
    if needsAnother { issue() }
  }

  private func issue() {
    guard let owner, !confined.isIssuing else { return }
    confined.isIssuing = true
    if confined.issued == nil {
      confined.renewal = owner.timers.scheduleTask(in: LastGood.patience) { [weak self] in self?.takeSavedCertificate()
      }
    }
    owner.issue(key) { [weak self] result in self?.issueEnded(result) }
  }

  /// Skips a certificate that came from the last good answers, because no server has confirmed it since.
  func keepCertificate() {
    if isValid, !confined.isFromArchive { owner?.keep(confined.issued, for: key) }
  }

  private func takeSavedCertificate() {
    guard confined.issued == nil, let saved = owner?.savedCertificate(for: key) else { return }
    confined.issued = saved
    confined.isFromArchive = true
    condition.withLock { $0 = LeafCertificates.Condition(expiry: saved.validBefore.unixSeconds) }
    for waiter in takeWaiters() { waiter.finish(saved) }
  }

  private func issueEnded(_ result: Result<(IssuedCertificate, rootID: String), ServerError>) {
    confined.isIssuing = false
    guard let owner else { return }
    switch result {
    case .success((let certificate, let root)):
      if confined.issued != nil { MetricsRegistry.shared.counter("leaf-certs.cert_renewal_success").increment() }
      condition.withLock { $0 = LeafCertificates.Condition(expiry: certificate.validBefore.unixSeconds) }
      if certificate.isPremature() { owner.warn(ofPremature: certificate) }
      confined.issued = certificate
      confined.rootID = root
      confined.isFromArchive = false
      owner.keep(certificate, for: key)
      // The root may have changed in the meantime.
      schedule(in: isOutdated ? owner.afterRootChange : certificate.untilRenewal())
      for waiter in takeWaiters() { waiter.finish(certificate) }
    case .failure(let error):
      if confined.issued != nil { MetricsRegistry.shared.counter("leaf-certs.cert_renewal_failed").increment() }
      if error.isRefusal { owner.keep(nil, for: key) } else { takeSavedCertificate() }
      condition.withLock { $0?.renewalFails = true }
      // If the token has lost its permission, the existing certificate is dropped, too.
      if let issued = confined.issued, isValid, !error.isRefusal {
        for waiter in waiters.withLock({ $0 }) where issued.modifyIndex > waiter.minIndex { waiter.finish(issued) }
        return schedule(in: owner.limits.retryDelay)
      }
      for waiter in takeWaiters() { waiter.finish(.failure(error)) }
      confined.renewal?.cancel()
      owner.forget(self)
    }
  }

  private func takeWaiters() -> [LeafWaiter] { waiters.withLock { exchange(&$0, with: []) } }

  private func schedule(in delay: TimeAmount) {
    confined.renewal?.cancel()
    confined.renewal = owner?.timers.scheduleTask(in: delay) { [weak self] in self?.issue() }
  }

  func rootChanged() {
    guard let owner else { return }
    owner.timers.execute { [self] in
      if isOutdated { schedule(in: owner.afterRootChange) }
    }
  }

  func end() {
    owner?.timers.execute { [self] in
      confined.renewal?.cancel()
      for waiter in takeWaiters() { waiter.finish(.failure(.shuttingDown)) }
    }
  }
}

/// A request that waits for a certificate.
private final class LeafWaiter: PendingQuery {
  private struct State {
    var completion: LeafCertificates.Completion?
    var deadline: Scheduled<Void>?
  }

  let minIndex: UInt64
  private let loop: any EventLoop
  private let state: Mutex<State>

  init(minIndex: UInt64, on loop: any EventLoop, _ completion: @escaping LeafCertificates.Completion) {
    self.minIndex = minIndex
    self.loop = loop
    state = Mutex(State(completion: completion))
  }

  var isOver: Bool { state.withLock { $0.completion == nil } }

  /// Takes the timer of the wait, to cancel it when the request ends earlier.
  func set(deadline: Scheduled<Void>) {
    let isOver = state.withLock { state in
      if state.completion != nil { state.deadline = deadline }
      return state.completion == nil
    }
    if isOver { deadline.cancel() }
  }

  func finish(_ issued: IssuedCertificate) { finish(.success(Answer(value: issued, index: issued.modifyIndex))) }

  func finish(_ result: Result<Answer<IssuedCertificate>, ServerError>) {
    guard let completion = take() else { return }
    if loop.inEventLoop { completion(result) } else { loop.execute { completion(result) } }
  }

  func cancel() { _ = take() }

  private func take() -> LeafCertificates.Completion? {
    let taken = state.withLock { state in
      defer { state = State() }
      return state
    }
    taken.deadline?.cancel()
    return taken.completion
  }
}
