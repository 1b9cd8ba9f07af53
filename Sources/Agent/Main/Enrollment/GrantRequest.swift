import Model
import NIOPosix
import ProconsulAgentConfiguration
import ProconsulCertificates
import ProconsulEnrollment
import ProconsulRPC

/// Asks the servers for a grant and a certificate, at the first start or later.
struct GrantRequest: Sendable {
  /// No server has issued a grant or definitively rejected the request.
  struct Unanswered: Error, CustomStringConvertible {
    /// By address.
    var failures: [(server: String, error: any Error)] = []

    var description: String {
      failures.isEmpty ? "no server is known" : failures.map { "\($0.server): \($0.error)" }.joined(separator: "; ")
    }

    /// Whether a server responded that belongs to a datacenter, rather than waiting to create one.
    var hasReachedDatacenter: Bool {
      failures.contains { _, error in
        if case RPCError.remote = error { return true }
        return error is OtherAuthority || error is EnrollmentRefusal
      }
    }

    /// The first response that asks the machine to wait, such as for its name.
    var postponement: EnrollmentRefusal? { failures.lazy.compactMap { $0.error as? EnrollmentRefusal }.first }
  }

  /// The server belongs to a different datacenter than the join token, or is impersonating a server.
  struct OtherAuthority: Error, CustomStringConvertible {
    var description: String { "its CA is not the one that the join token names" }
  }

  private struct NotCreatedYet: Error, CustomStringConvertible {
    var description: String { "it is waiting for other servers to create the datacenter" }
  }

  private enum Event {
    case answered(server: String, Result<MachineCredentials, any Error>)
    case patienceEnded
  }

  /// How long to wait for a response before also querying the next server.
  private static let patience = Duration.seconds(1)

  private let held: MachineCredentials
  private let nodeID: String
  private let token: JoinToken?
  private let extraNames: [String]
  private let dialer: EnrollmentDialer

  /// - Parameter token: the join token, for a machine that the servers do not know.
  init(_ held: MachineCredentials, nodeID: String, token: JoinToken? = nil, _ configuration: RuntimeConfiguration) {
    precondition(held.grant != nil || token != nil, "either the token or the grant says which CA to trust")
    self.held = held
    self.nodeID = nodeID
    self.token = token
    extraNames = held.isServer ? [] : configuration.enrollment.certificateNames
    dialer = EnrollmentDialer(
      group: MultiThreadedEventLoopGroup.singleton, localAddress: ClusterConnections.localAddress(configuration))
  }

  /// - Parameter servers: `host:port`, in the order in which they are asked.
  /// - Returns: the credentials with the first grant that arrives.
  /// - Throws: `EnrollmentRefusal` if asking again cannot help, or else `Unanswered`.
  func send(to servers: [String]) async throws -> MachineCredentials {
    let (events, sink) = AsyncStream.makeStream(of: Event.self)
    let clock = Task {
      repeat { sink.yield(.patienceEnded) } while (try? await Task.sleep(for: Self.patience)) != nil
    }
    defer { clock.cancel() }
    var remaining = servers[...]
    var unanswered = Unanswered()
    for await event in events {
      switch event {
      case .answered(_, .success(let credentials)): return credentials
      case .answered(_, .failure(let refusal as EnrollmentRefusal)) where refusal.kind != .later: throw refusal
      case .answered(let server, .failure(let error)): unanswered.failures.append((server, error))
      case .patienceEnded: break
      }
      if unanswered.failures.count == servers.count { break }
      guard let server = remaining.popFirst() else { continue }
      Task {
        do {
          sink.yield(.answered(server: server, .success(try await ask(server))))
        } catch {
          sink.yield(.answered(server: server, .failure(error)))
        }
      }
    }
    unanswered.failures.sort { $0.server < $1.server }
    throw unanswered
  }

  private func ask(_ server: String) async throws -> MachineCredentials {
    var call = EnrollmentCall()
    call.node = held.node
    call.partition = held.partition
    call.nodeID = nodeID
    call.isServer = held.isServer
    call.secret = held.secret
    call.certificate = held.certificate
    call.extraNames = extraNames
    let key = held.isServer ? nil : try PrivateKey.generate(.p256)
    if let key { call.signingRequest = try SigningRequest(subject: SubjectName([]), names: .loopback, key: key).pem }
    var authorities = held.grant?.authorities ?? []
    var name = held.grant.map { "server.\($0.datacenter).\($0.domain)" } ?? ""
    if let token {
      let listed = try await dialer.authorities(at: server)
      if listed.contains(EnrollmentCall.provisionalMark) { throw NotCreatedYet() }
      authorities = token.pinned(among: listed)
      if authorities.isEmpty { throw OtherAuthority() }
      name = "server.\(token.datacenter).\(token.domain)"
      call.joinTokenID = token.id
      call.joinSecret = token.secret
    }
    let answer = try await dialer.enroll(call, at: server, trusting: authorities, serverName: name)
    if let refusal = answer.refusal { throw refusal }
    guard let grant = answer.grant, held.grant.map({ grant.supersedes($0, isCurrent: answer.isCurrent) }) ?? true else {
      throw EnrollmentRefusal(.later, "it has no leader, and its state is older than what this machine knows")
    }
    var credentials = held
    credentials.grant = grant
    credentials.certificate = answer.certificate
    credentials.key = Secret(key?.pem ?? "")
    credentials.refusedNames = answer.refusedNames
    credentials.foundingToken = nil
    if let token { credentials.joinTokenID = token.id }
    return credentials
  }
}
