import ProconsulKernel
import Model
import ProconsulACL
import ProconsulAgentConfiguration
import ProconsulAuthorization
import ProconsulHTTPAPI
import ProconsulServer
import ProconsulSystem
import Synchronization

/// Persists agent tokens set at runtime in `acl-tokens.json` in the data directory, if `acl.enable_token_persistence`
/// is set. These tokens take precedence over configured tokens, which take precedence over the tokens from enrollment.
final class AgentTokenStore: Sendable {
  private struct Kept {
    var tokens: [AgentTokenKind: String] = [:]
    /// Consul before 1.11 knows the recovery token only by this name. A file written by such a release keeps it, since
    /// operators may downgrade.
    var hasFormerName = false
  }

  private static let formerName = "agent_master"

  private let path: String?
  private let kept = Mutex(Kept())
  /// The current tokens from enrollment, and all tokens that enrollment has provided since the agent started.
  private let enrolled = Mutex<(agent: String, dns: String, all: Set<String>)>(("", "", []))

  init(_ configuration: RuntimeConfiguration, dataDirectory: String?) {
    path = configuration.acl.enableTokenPersistence ? dataDirectory.map { $0 + "/acl-tokens.json" } : nil
  }

  /// The order of tokens in the file.
  private static let order: [AgentTokenKind] = [
    .recovery, .user, .agent, .replication, .configFileRegistration, .dns,
  ]

  func setEnrolled(agent: String, dns: String) { enrolled.withLock { $0 = (agent, dns, $0.all.union([agent, dns])) } }

  /// Fills in the current tokens from enrollment where the operator has set none. DNS keeps using a default token if
  /// there is one, because that token may reveal less.
  func complete(_ tokens: inout RuntimeConfiguration.ACL.Tokens) {
    let (agent, dns, all) = enrolled.withLock { $0 }
    if all.contains(tokens.agent) || tokens.agent.isEmpty { tokens.agent = agent }
    if all.contains(tokens.dns) || tokens.dns.isEmpty { tokens.dns = tokens.default.isEmpty ? dns : "" }
  }

  /// Replaces configured tokens with persisted ones, and completes them.
  ///
  /// - Throws: `AgentError` for an unreadable or invalid file.
  func load(into tokens: inout RuntimeConfiguration.ACL.Tokens) throws(AgentError) {
    defer { complete(&tokens) }
    guard let path, let text = try SmallFile.read(path) else { return }
    let document: Dynamic
    do throws(JSONError) {
      document = try Dynamic(json: Array(text.utf8))
    } catch {
      throw .damagedFile(path: path, reason: error.description(in: Array(text.utf8)))
    }
    var found: [AgentTokenKind: String] = [:]
    guard let members = document.object else { throw .damagedFile(path: path, reason: "not an object") }
    for (name, value) in members where value != .null {
      guard let kind = AgentTokenKind(path: name) else { continue }
      // The next change rewrites the file, so anything skipped here would be lost.
      guard let token = value.string else { throw .damagedFile(path: path, reason: "\(name) is not a string") }
      if !token.isEmpty { found[kind] = token }
    }
    for (kind, token) in found { tokens[kind] = token }
    let hasFormerName = members[Self.formerName] != nil
    kept.withLock { [found] in $0 = Kept(tokens: found, hasFormerName: hasFormerName) }
  }

  /// Persists a token; "" removes it.
  func keep(_ kind: AgentTokenKind, _ token: String) throws(AgentError) {
    guard let path else { return }
    let all = kept.withLock { kept in
      kept.tokens[kind] = token.isEmpty ? nil : token
      return kept
    }
    var writer = JSONWriter()
    writer.beginObject()
    for kind in Self.order {
      guard let token = all.tokens[kind] else { continue }
      writer.member(kind.rawValue)
      writer.string(token)
      if kind == .recovery, all.hasFormerName {
        writer.member(Self.formerName)
        writer.string(token)
      }
    }
    writer.endObject()
    try SmallFile.replace(path, with: String(decoding: writer.finish(), as: UTF8.self))
  }
}

extension RuntimeConfiguration.ACL.Tokens {
  subscript(kind: AgentTokenKind) -> String {
    get {
      switch kind {
      case .user: `default`
      case .agent: agent
      case .recovery: agentRecovery
      case .replication: replication
      case .configFileRegistration: configFileServiceRegistration
      case .dns: dns
      }
    }
    set {
      switch kind {
      case .user: `default` = newValue
      case .agent: agent = newValue
      case .recovery: agentRecovery = newValue
      case .replication: replication = newValue
      case .configFileRegistration: configFileServiceRegistration = newValue
      case .dns: dns = newValue
      }
    }
  }
}

extension AgentCredentials {
  convenience init(_ tokens: RuntimeConfiguration.ACL.Tokens) {
    self.init()
    set(tokens)
  }

  func set(_ new: RuntimeConfiguration.ACL.Tokens) {
    set(
      user: new.default, agent: new.agent, dns: new.dns, others: [new.replication, new.configFileServiceRegistration])
  }
}

/// A token resolver of an agent with a recovery token.
protocol AgentAccess: AuthorizerResolver {
  func setRecoveryToken(_ secret: Secret)
}

extension TokenResolver: AgentAccess {}
extension RemoteTokenResolver: AgentAccess {}
