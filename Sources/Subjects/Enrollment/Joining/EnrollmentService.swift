import Basics
package import Logging
import Model
package import NIOCore
import ProconsulCA
import ProconsulCertificates
package import ProconsulKernel
package import ProconsulStore
import ProconsulSystem
package import ProconsulTelemetry
import Synchronization

/// Handles the enrollment calls of machines, on every server. Only a new machine needs the leader, so certificates can
/// be renewed without a quorum.
package final class EnrollmentService: Sendable {
  private let host: any EnrollmentHost
  private let store: StateStore
  private let backend: any Backend
  private let catchUp: @Sendable () async -> Bool
  private let loop: any EventLoop
  private let audit: AuditLog?
  private let logger: Logger
  /// Throttles the logging of refusals, because anyone can call and must not be able to flood the log.
  private let refusalLog = Mutex(LogThrottle(burst: 20, interval: .seconds(60)))

  /// - Parameter catchUp: waits for the entries that the leader has logged, and returns whether this server has them.
  package init(
    _ host: any EnrollmentHost, store: StateStore, backend: any Backend, on loop: any EventLoop, audit: AuditLog?,
    logger: Logger, catchUp: @escaping @Sendable () async -> Bool
  ) {
    self.host = host
    self.store = store
    self.backend = backend
    self.catchUp = catchUp
    self.loop = loop
    self.audit = audit
    self.logger = logger
  }

  /// The current and former agent CAs, in PEM, followed by the endorsement for the founding token if there is one.
  package func authorities() throws(ServerError) -> [String] {
    let state = store.current
    if let own = host.provisionalAuthority, state.enrollmentIndex == 0 { return [own, EnrollmentCall.provisionalMark] }
    let enrolled = try state.enrollment(of: host)
    guard let token = state.joinToken(id: enrolled.foundingTokenID) else { return enrolled.knownAuthorities }
    return enrolled.knownAuthorities
      + enrolled.trustedAuthorities.map { JoinToken.endorsement(of: $0, secretHash: token.secretHash) }
  }

  /// - Parameter address: the caller's IP address.
  package func answer(_ call: EnrollmentCall, from address: String) async throws(ServerError) -> EnrollmentAnswer {
    var answer = EnrollmentAnswer()
    let key = call.isServer ? nil : try Self.key(in: call.signingRequest)
    answer.isCurrent = await catchUp()
    let applicant = applicant(call, from: address, try store.current.enrollment(of: host))
    answer.refusal = try await admit(applicant, isCurrent: answer.isCurrent)
    if answer.refusal != nil { return answer }
    // The keys may have changed meanwhile, so the latest state decides whether the machine still gets them.
    let state = store.current
    let enrolled = try state.enrollment(of: host)
    guard let machine = state.machine(call.node, in: applicant.machine.scope),
      machine.secretHash == applicant.machine.secretHash
    else { throw .rejected("this server has not caught up with the leader yet") }
    let setup = host.setup
    answer.grant = Grant(for: machine, enrolled, state, setup, servers: host.servers)
    guard let key else { return answer }
    let review = ExtraNamesReview(call.extraNames, of: machine, enrolled, state, setup)
    answer.refusedNames = review.refusals
    do {
      answer.certificate = try enrolled.authority.chain(
        for: key, named: machine.node,
        machine.certificateNames(
          datacenter: enrolled.name, domain: enrolled.domain, address: address, extra: review.granted),
        lifetime: machine.certificateLifetime(atMost: setup.certificateLifetime), now: WallClock.seconds)
    } catch {
      throw .rejected("\(error)")
    }
    return answer
  }

  /// Asks the leader to enroll this server and to create its tokens.
  package func enrollOwnServer(_ machine: Machine, _ enrolled: EnrolledDatacenter) async throws {
    let applicant = Applicant(machine: machine, isSender: true)
    if let refusal = try await askLeader(applicant, enrolled) { throw refusal }
    _ = await catchUp()
  }

  private static func key(in signingRequest: String) throws(ServerError) -> PublicKey {
    let key: PublicKey
    do { key = try SigningRequest(pem: signingRequest).publicKey } catch { throw .invalid("\(error)") }
    guard key.kind == .p256 else { throw .invalid("the CSR has to be for a P-256 key") }
    return key
  }

  private func applicant(_ call: EnrollmentCall, from address: String, _ enrolled: EnrolledDatacenter) -> Applicant {
    var machine = Machine()
    machine.node = call.node.shortened(to: 256)
    machine.partition = Scope(partition: call.partition.shortened(to: 256)).partitionOrEmpty
    machine.nodeID = call.nodeID
    machine.isServer = call.isServer
    machine.secretHash = call.secret.digest
    machine.joinTokenID = call.joinTokenID.shortened(to: 64)
    return Applicant(
      machine: machine, address: address, joinSecretHash: call.joinSecret.digest,
      isCertified: machine.isCertified(by: enrolled.trustedAuthorities, in: call.certificate))
  }

  /// - Returns: nil if the machine is enrolled now.
  private func admit(_ applicant: Applicant, isCurrent: Bool) async throws(ServerError) -> EnrollmentRefusal? {
    let state = store.current
    let enrolled = try state.enrollment(of: host)
    var refusal: EnrollmentRefusal?
    switch Admission(applicant, state, now: WallClock.now(), isAlive: host.isAlive) {
    case .known(let machine):
      let lacksTokens = enrolled.hasACLs && !MachineToken.missing(of: machine, in: state).isEmpty
      // The certificate matters more than this update, so it is renewed even if the update fails. The leader also has to
      // know that an ephemeral machine is alive, since gossip may not show it yet.
      if isCurrent, lacksTokens || machine.isEphemeral || machine.nodeID != applicant.machine.nodeID {
        _ = try? await askLeader(applicant, enrolled)
        _ = await catchUp()
      }
      return nil
    case .refused(let reason) where reason.kind == .expelled: refusal = reason
    // The token or the machine may be in a part of the log that this server lacks.
    case _ where !isCurrent: throw .noLeader
    case .refused(let reason) where reason.kind != .later: refusal = reason
    // A machine that waits for a name shows the leader that client agents can reach the servers.
    case .admitted, .refused:
      do {
        refusal = try await askLeader(applicant, enrolled)
      } catch {
        record(applicant, .unknown, reason: error.description)
        throw error
      }
      _ = await catchUp()
    }
    report(applicant, refusal)
    return refusal
  }

  private func askLeader(_ applicant: Applicant, _ enrolled: EnrolledDatacenter) async throws(ServerError)
    -> EnrollmentRefusal?
  {
    let request = MachineAdmit(applicant: applicant, serverSecret: enrolled.serverSecret)
    return try await CancellableCall<EnrollmentAnswer>().result { completion in
      backend.write(request, in: .default, datacenter: "", token: "", on: loop, completion)
      return nil
    }.refusal
  }

  // MARK: Logs

  private func report(_ applicant: Applicant, _ refusal: EnrollmentRefusal?) {
    let machine = applicant.machine
    var metadata: Logger.Metadata = [
      "node": "\(machine.label)", "server": "\(machine.isServer)", "from": "\(applicant.address)",
      "join_token_id": "\(machine.joinTokenID)",
    ]
    guard let refusal else {
      MetricsRegistry.shared.counter("enrollment.joined").increment()
      record(applicant, .allowed, reason: "")
      return logger.info("a machine has enrolled", metadata: metadata)
    }
    MetricsRegistry.shared.counter("enrollment.refused").increment()
    record(applicant, .denied, reason: refusal.description)
    guard refusalLog.withLock({ $0.admit(now: MonotonicClock.now()) }) != nil else { return }
    metadata["reason"] = "\(refusal)"
    logger.warning("refused to enroll a machine", metadata: metadata)
  }

  private func record(_ applicant: Applicant, _ decision: AuditEvent.Decision, reason: String) {
    guard let audit else { return }
    let machine = applicant.machine
    var event = AuditEvent(.rpc, EnrollmentCall.method, from: applicant.address)
    let subject: Dynamic = [
      "Node": .string(machine.label), "Kind": .string(machine.isServer ? "server" : "client"),
      "ID": .string(machine.nodeID),
    ]
    var writer = MessagePackWriter()
    subject.encode(&writer)
    event.body = writer.bytes
    event.accessor = machine.joinTokenID
    event.decision = decision
    event.answer = Array(reason.utf8)
    audit.record(event)
  }
}

extension StateSnapshot {
  /// - Throws: if the state has no enrollment, or has an enrollment that this server is not part of.
  func enrollment(of host: any EnrollmentHost) throws(ServerError) -> EnrolledDatacenter {
    // A server enrolls itself a moment after the datacenter has begun to adopt enrollment.
    guard let enrolled = enrolledDatacenter, enrolled.id == host.datacenterID || enrolled.stage == .adopting else {
      throw .notEnrolled
    }
    return enrolled
  }
}

extension ServerError {
  static let notEnrolled = ServerError.invalid(
    "this datacenter does not use enrollment: `consul operator enrollment enable` turns it on")
}

extension EnrolledDatacenter {
  package var hasACLs: Bool { settings.acl?.enabled == true }
}

extension EnrollmentHost {
  func isAlive(_ machine: Machine) -> Bool { members.contains { $0.isAlive && $0.isAgent(of: machine) } }
}

extension GossipMember {
  func isAgent(of machine: Machine) -> Bool {
    scope == machine.scope && name.isSameName(as: machine.node) && nodeID.isSameName(as: machine.nodeID)
  }

  var label: String { scope.isDefault ? name : "\(scope.partition)/\(name)" }
}
