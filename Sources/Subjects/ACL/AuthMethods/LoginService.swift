package import Logging
import Model
package import ProconsulAuthentication
package import ProconsulKernel
package import ProconsulOutbound
import ProconsulStore
import Synchronization

/// The leader's login state: parsed auth methods, cached provider metadata and pending browser logins. It is kept in memory
/// only, so after a leader change the metadata is fetched again and pending browser logins must be restarted.
package final class LoginService: Sendable {
  /// An auth method with its parsed configuration.
  struct Known: Sendable {
    let method: AuthMethod
    let memory: ProviderMemory
    let modifyIndex: UInt64
  }

  let transport: any ProviderTransport
  private let logger: Logger
  private let known = Mutex<[String: Known]>([:])
  private let browserLogins = Mutex(BrowserLogins())

  package init(_ transport: any ProviderTransport, logger: Logger = Logger(label: "server")) {
    self.transport = transport
    self.logger = logger
  }

  /// Logs a login or logout with the token's bindings, but never the credentials.
  func log(_ event: String, of token: ACLToken) {
    let bindings =
      token.serviceIdentities.map { "service:\($0.serviceName)" }
      + token.nodeIdentities.map { "node:\($0.nodeName)" } + token.roles.map { "role:\($0.name)" }
      + token.policies.map { "policy:\($0.name)" }
      + token.templatedPolicies.map { policy in
        "template:\(policy.templateName)" + (policy.templateVariables.map { ":\($0.name)" } ?? "")
      }
    logger.info(
      "\(event)",
      metadata: [
        "accessor": "\(token.accessorID)", "auth_method": "\(token.authMethod)",
        "bindings": "\(bindings.joined(separator: ","))", "local": "\(token.local)",
      ].merging(token.scope.isDefault ? [:] : ["namespace": "\(token.scope)"]) { $1 })
  }

  /// The auth method with this name. Its provider metadata stays cached until the method changes.
  func method(_ name: String, _ state: StateSnapshot) throws(ServerError) -> (record: ACLAuthMethod, known: Known) {
    guard let record = state.aclAuthMethod(name).value?.value else {
      known.withLock { $0[state.qualified(name)] = nil }
      throw .accessObjectNotFound("auth method \(name.goQuoted) not found")
    }
    let found = known.withLock { $0[state.qualified(name)] }
    if let found, found.modifyIndex == record.modifyIndex { return (record, found) }
    do throws(AuthenticationError) {
      let fresh = Known(
        method: try AuthMethod(record), memory: ProviderMemory(), modifyIndex: record.modifyIndex)
      known.withLock { $0[state.qualified(name)] = fresh }
      return (record, fresh)
    } catch {
      throw .invalid("\(error)")
    }
  }

  func begin(_ login: BrowserLogin, now: Timestamp) { browserLogins.withLock { $0.begin(login, now: now) } }

  func finish(
    state: String, method: String, clientNonce: String, now: Timestamp
  ) throws(ServerError) -> BrowserLogin {
    let result = browserLogins.withLock { logins in
      Result { () throws(AuthenticationError) in
        try logins.finish(state: state, method: method, clientNonce: clientNonce, now: now)
      }
    }
    do throws(AuthenticationError) { return try result.get() } catch { throw .invalid("\(error)") }
  }
}

/// The transport for servers that cannot reach identity providers.
package struct NoProviders: ProviderTransport {
  package init() {}

  package func perform(
    _ request: OutboundRequest, _ completion: @escaping @Sendable (Result<OutboundResponse, OutboundFailure>) -> Void
  ) {
    completion(.failure(OutboundFailure("this server cannot contact identity providers")))
  }
}

extension WriteContext {
  func requireLogins() throws(ServerError) -> LoginService {
    guard let logins else { throw .featureUnavailable(MatchedPhrase.aclDisabled) }
    if !allowsLocalTokens { throw ForwardingContext.needsTokenReplication }
    return logins
  }
}

extension RequestFlow {
  /// A write that continues as soon as the value is available.
  package func write<Reply>(
    on transport: any ProviderTransport,
    _ next: @escaping @Sendable (Value) throws(ServerError) -> PreparedWrite<Reply>
  ) throws(ServerError) -> PreparedWrite<Reply> where Failure == AuthenticationError {
    switch self {
    case .done(let value): return try next(value)
    case .failed(let error): throw ServerError(error)
    case .ask:
      return .asynchronous { completion in
        run(on: transport) { result in
          switch result {
          case .failure(let error): completion(.failure(ServerError(error)))
          case .success(let value):
            completion(Result { () throws(ServerError) in try next(value) })
          }
        }
      }
    }
  }
}

extension ServerError {
  init(_ error: AuthenticationError) {
    self = if case .provider = error { .rejected("\(error)") } else { .invalid("\(error)") }
  }
}

extension StateSnapshot {
  /// Qualifies an auth method's name with its scope, which makes the name unique in the datacenter.
  func qualified(_ method: String) -> String { "\(scope)/\(method)" }
}
