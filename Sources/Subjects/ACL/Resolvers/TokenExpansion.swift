import Model
import NIOCore
import ProconsulKernel

/// Servers that can look up tokens, policies and roles.
protocol AccessControlServers: Sendable {
  /// Whether their local tokens are invalid here, even if their responses do not name the source datacenter.
  var areInOtherDatacenter: Bool { get }

  /// `completion` runs on `loop`.
  @discardableResult
  func query<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)?
}

extension SecondaryDatacenter: AccessControlServers {
  var areInOtherDatacenter: Bool { true }
}

/// The servers behind a backend.
struct BackendServers: AccessControlServers {
  let backend: any Backend
  var areInOtherDatacenter: Bool { false }

  @discardableResult
  func query<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    backend.query(query, options, on: loop, completion)
  }
}

/// Completes a token from an older server, which returns only links to policies and roles (wire/rpc.md, section 9.2).
struct TokenExpansion: Sendable {
  typealias Completion = @Sendable (Result<TokenRead.Found, ServerError>) -> Void

  private let servers: any AccessControlServers
  private let options: QueryOptions
  private let loop: any EventLoop

  /// - Parameter options: those of the token's own request: its secret permits reading its policies and roles.
  init(_ servers: any AccessControlServers, _ options: QueryOptions, on loop: any EventLoop) {
    self.servers = servers
    self.options = options
    self.loop = loop
  }

  func expand(_ found: TokenRead.Found, _ completion: @escaping Completion) {
    let missing = Self.ids(of: found.token.roles, without: found.roles.map(\.id))
    if missing.isEmpty { return addPolicies(to: found, completion) }
    servers.query(RoleResolve(missing), options, on: loop) { [self] result in
      switch result {
      case .failure(let error): completion(.failure(error))
      case .success(let response):
        var found = found
        found.roles += response.value
        addPolicies(to: found, completion)
      }
    }
  }

  private func addPolicies(to found: TokenRead.Found, _ completion: @escaping Completion) {
    let links = found.token.policies + found.roles.flatMap(\.policies)
    let missing = Self.ids(of: links, without: found.policies.map(\.id))
    if missing.isEmpty { return completion(.success(Self.withSyntheticPolicies(found))) }
    servers.query(PolicyResolve(missing), options, on: loop) { result in
      completion(
        result.map { response in
          var found = found
          found.policies += response.value
          return Self.withSyntheticPolicies(found)
        })
    }
  }

  /// Adds the synthetic policies of identities and templates.
  static func withSyntheticPolicies(_ found: TokenRead.Found) -> TokenRead.Found {
    var found = found
    var known = Set(found.policies.map(\.id))
    for policy in TokenPolicies.implied(by: found.token, found.roles) where known.insert(policy.id).inserted {
      found.policies.append(policy)
    }
    return found
  }

  /// Removes duplicates and known ids, keeping the order.
  private static func ids(of links: [ACLLink], without known: [String]) -> [String] {
    var known = Set(known)
    return links.map(\.id).filter { known.insert($0).inserted }
  }
}

extension TokenRead.Found {
  /// Whether the servers sent all of the token's roles and policies along with the token.
  var isExpanded: Bool {
    let links = token.policies + token.roles + roles.flatMap(\.policies)
    return Set(policies.map(\.id) + roles.map(\.id)).isSuperset(of: links.map(\.id))
  }
}
