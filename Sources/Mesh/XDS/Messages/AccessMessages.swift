import Model
import ProconsulProxySpec

// An Envoy RBAC filter is either an allow list or a deny list: a deny list under default allow, and vice versa.
// Intentions that agree with the default need no rule, but they are exceptions to the intentions after them.

extension Translation {
  /// The network RBAC filter.
  func connectionRules(_ callers: CallerPolicy) -> Dynamic {
    .part(
      "envoy.filters.network.rbac", "filters.network.rbac.v3.RBAC",
      ["rules": rules(callers, readsRequests: false), "statPrefix": "connect_authz"])
  }

  /// The HTTP RBAC filter, preceded by the JWT filter if any intention requires a token.
  func requestRules(_ callers: CallerPolicy) -> [Dynamic] {
    let access: Dynamic = .part(
      "envoy.filters.http.rbac", Self.requestRulesType, ["rules": rules(callers, readsRequests: true)])
    return [tokenFilter(for: callers.tokenProviderNames), access].compactMap(\.self)
  }

  // A connection keeps the filters of the listener that accepted it. So its requests also pass the current rules, which
  // Envoy gets as a separate ECDS resource; once that is removed, Envoy fails them. The rules stay in the listener too,
  // because changing them is what makes Envoy drain open streams.

  /// The ECDS resources with a chain's current rules; empty if the chain does not authorize callers. Envoy cannot share
  /// one resource between a listener filter and an upstream filter, and older connections may use the other kind.
  func currentRules(of chain: ListenerChain) -> [Dynamic] {
    guard let callers = chain.callers else { return [] }
    let rules = rules(callers, readsRequests: true, deniesStrangers: true)
    return [false, true].map {
      .part(
        chain.currentRulesName(isUpstream: $0), Self.requestRulesType, ["rules": rules, "rulesStatPrefix": "current_"])
    }
  }

  /// The filter that applies `currentRules`.
  func currentRulesReference(of chain: ListenerChain, isUpstream: Bool) -> Dynamic {
    let type = "type.googleapis.com/envoy.extensions.\(Self.requestRulesType)"
    return [
      "name": .string(chain.currentRulesName(isUpstream: isUpstream)),
      "configDiscovery": ["configSource": fromControlPlane, "typeUrls": [.string(type)]],
    ]
  }

  private static let requestRulesType = "filters.http.rbac.v3.RBAC"

  /// - Parameter deniesStrangers: whether a deny list also has the callers that no intention could name.
  func rules(_ callers: CallerPolicy, readsRequests: Bool, deniesStrangers: Bool = false) -> Dynamic {
    let exception: IntentionAction = callers.allowsByDefault ? .deny : .allow
    var policies = DynamicObject()
    var connections: [Dynamic] = []
    /// The callers with higher precedence, in order.
    var earlier: [(caller: Caller, principal: Dynamic)] = []
    var decided: Set<Caller> = []

    for intention in callers.intentions {
      let caller = Caller(service: callers.source(of: intention), peer: intention.sourcePeer)
      guard decided.isDisjoint(with: caller.withWildcards),
        let identity = identity(caller, callers, readsRequests: readsRequests)
      else { continue }
      let exempt = caller.isWildcard ? earlier.filter { $0.caller.withWildcards.contains(caller) } : []
      var principal = Conditions.onCallers.all(
        [identity] + exempt.reversed().map { Conditions.onCallers.not($0.principal) })
      if readsRequests, !caller.peer.isEmpty {
        principal = Conditions.onCallers.all([meshGateway(callers), principal])
      }
      decided.insert(caller)
      earlier.append((caller, identity))

      if let tokens = self.tokens(intention.jwt, Conditions.onCallers) {
        // A TCP connection carries no JWT.
        guard readsRequests else {
          if exception == .deny { connections.append(principal) }
          continue
        }
        if exception == .allow {
          principal = Conditions.onCallers.all([principal, tokens])
        } else {
          connections.append(Conditions.onCallers.all([principal, Conditions.onCallers.not(tokens)]))
        }
      }
      if intention.permissions.isEmpty {
        if intention.knownAction == exception { connections.append(principal) }
      } else if readsRequests {
        let permissions = self.permissions(callers.permissions(of: intention), exception)
        if !permissions.isEmpty {
          policies.append(
            "consul-intentions-layer7-\(policies.count + connections.count)",
            ["permissions": .array(permissions), "principals": [principal]])
        }
      } else if exception == .deny {
        // Layer 7 permissions cannot be evaluated on TCP, so the connection is denied.
        connections.append(principal)
      }
    }
    if deniesStrangers, exception == .deny, !callers.peers.isEmpty { connections.append(strangers(callers)) }
    if exception == .deny, !callers.partitions.isEmpty { connections.append(otherPartitions(callers)) }
    if !connections.isEmpty {
      policies.append(
        "consul-intentions-layer4", ["permissions": [["any": true]], "principals": .array(connections)])
    }
    return .message([
      "action": exception == .deny ? "DENY" : nil,
      "policies": policies.isEmpty ? nil : .object(policies),
    ])
  }

  /// The principal that matches a caller's certificate; nil if its peer is unknown. The requests of peers come through a local
  /// mesh gateway, which puts that certificate first in a header.
  private func identity(_ caller: Caller, _ callers: CallerPolicy, readsRequests: Bool) -> Dynamic? {
    guard let domain = caller.peer.isEmpty ? snapshot.trustDomain : callers.peers[caller.peer] else { return nil }
    let service = caller.isWildcard ? "[^/]+" : caller.service.name.uriPattern
    let namespace = caller.service.scope.isAllNamespaces ? "[^/]+" : caller.service.namespace
    let pattern =
      "spiffe://\(domain)\(Self.path(ofPartition: caller.service.partition))/ns/\(namespace)/dc/[^/]+/svc/\(service)"
    guard readsRequests, !caller.peer.isEmpty else { return authenticated(as: pattern) }
    // The gateway verifies only the first URI of a certificate, and a peer's CA chooses the text around it. With Consul's
    // pattern, which takes any URI, one peer could pass as another.
    let regex =
      callers.peers.count > 1
      ? #"^(?:(?:By|Hash)=[^;,"]*;|(?:Cert|Chain|Subject)="(?:[^"\\]|\\.)*";)*URI=\#(pattern)(?:[;,].*)?$"#
      : "^[^,]+;URI=\(pattern)(?:,.*)?$"
    return ["header": .header("x-forwarded-client-cert", .textMatch(regex: regex))]
  }

  private func authenticated(as pattern: String) -> Dynamic {
    ["authenticated": ["principalName": ["safeRegex": ["regex": .string("^\(pattern)$")]]]]
  }

  private static func path(ofPartition name: String) -> String {
    Scope(partition: name).isDefault ? "" : "/ap/\(name.uriPattern)"
  }

  private func meshGateway(_ callers: CallerPolicy) -> Dynamic {
    authenticated(
      as: "spiffe://\(snapshot.trustDomain)\(Self.path(ofPartition: callers.partition))/gateway/mesh/dc/[^/]+")
  }

  /// Matches all identities in partitions to which the service is not exported, both locally and at peers.
  private func otherPartitions(_ callers: CallerPolicy) -> Dynamic {
    func services(_ domain: String, _ partition: String) -> Dynamic {
      authenticated(as: "spiffe://\(domain)\(Self.path(ofPartition: partition))/ns/.+")
    }
    let admitted =
      callers.partitions.map { services(snapshot.trustDomain, $0) }
      + callers.peers.map { services($0.value, callers.peerPartitions[$0.key] ?? "") }
    return Conditions.onCallers.not(Conditions.onCallers.any(admitted + [meshGateway(callers)]))
  }

  /// Callers that would evade a denial: a peer's service that bypasses the mesh gateway's HTTP handling, and a local one that
  /// goes through it.
  private func strangers(_ callers: CallerPolicy) -> Dynamic {
    let local = ([callers.partition] + callers.partitions.dropFirst()).compactMap {
      identity(
        Caller(service: ServiceName("*", in: Scope(partition: $0).allNamespaces), peer: ""), callers,
        readsRequests: true)
    }
    func namespaces(of peer: String) -> Scope {
      let scope = Scope(partition: callers.peerPartitions[peer] ?? "")
      // Without tenancy, no intention can name another namespace than the default.
      return callers.partitions.isEmpty ? scope : scope.allNamespaces
    }
    let peers = callers.peers.compactMap {
      identity(
        Caller(service: ServiceName("*", in: namespaces(of: $0.key)), peer: $0.key),
        callers, readsRequests: true)
    }
    let forwarded = Conditions.onCallers.all([meshGateway(callers), Conditions.onCallers.any(peers)])
    return Conditions.onCallers.not(Conditions.onCallers.any(local + [forwarded]))
  }

  /// The requests of one source that get the opposite of the default. The first matching permission decides.
  private func permissions(_ permissions: [IntentionPermission], _ exception: IntentionAction) -> [Dynamic] {
    var exempt: [Dynamic] = []
    var rules: [Dynamic] = []
    for permission in permissions {
      let tokens = self.tokens(permission.jwt, Conditions.onRequests)
      let conditions =
        (permission.http?.conditions(isDenial: permission.knownAction == .deny) ?? [])
        + [tokens].compactMap(\.self)
      let rule: Dynamic = conditions.isEmpty ? ["any": true] : Conditions.onRequests.all(conditions)
      if permission.knownAction == exception {
        rules.append(Conditions.onRequests.all([rule] + exempt.reversed().map(Conditions.onRequests.not)))
      }
      // What a permission allows with a JWT, the next one denies without it.
      if permission.knownAction != exception || tokens == nil { exempt.append(rule) }
    }
    return rules
  }
}

extension ListenerChain {
  fileprivate func currentRulesName(isUpstream: Bool) -> String {
    (isUpstream ? "consul.upstream_intentions." : "consul.intentions.") + label
  }
}

/// The source of an intention.
private struct Caller: Hashable {
  var service: ServiceName
  /// "" for the local cluster.
  var peer: String

  var isWildcard: Bool { service.name == "*" }

  /// This caller, and the wildcard sources that include it.
  var withWildcards: [Caller] {
    [service, ServiceName("*", in: service.scope), ServiceName("*", in: service.scope.allNamespaces)].map {
      Caller(service: $0, peer: peer)
    }
  }
}

/// Envoy combines principals and permissions in the same way, but with different field names.
struct Conditions {
  let allField: String
  let anyField: String
  let notField: String
  let listField: String

  static let onCallers = Conditions(allField: "andIds", anyField: "orIds", notField: "notId", listField: "ids")
  static let onRequests = Conditions(
    allField: "andRules", anyField: "orRules", notField: "notRule", listField: "rules")

  func all(_ conditions: [Dynamic]) -> Dynamic {
    conditions.count == 1 ? conditions[0] : [allField: [listField: .array(conditions)]]
  }

  func any(_ conditions: [Dynamic]) -> Dynamic {
    conditions.count == 1 ? conditions[0] : [anyField: [listField: .array(conditions)]]
  }

  func not(_ condition: Dynamic) -> Dynamic { [notField: condition] }
}

extension String {
  /// A regular expression for this name as encoded in a SPIFFE id.
  fileprivate var uriPattern: String {
    let uri = SPIFFEIdentity(trustDomain: "", .service(namespace: "", datacenter: "", name: self)).uri
    let name = uri[(uri.lastIndex(of: "/") ?? uri.startIndex)...].dropFirst()
    return name.reduce(into: "") { pattern, letter in
      if ".$+".contains(letter) { pattern.append("\\") }
      pattern.append(letter)
    }
  }
}

extension IntentionHTTPPermission {
  fileprivate func conditions(isDenial: Bool) -> [Dynamic] {
    let path: Dynamic? = .textMatch(exact: pathExact, prefix: pathPrefix, regex: pathRegex)
    return (path.map { [["urlPath": ["path": $0]]] } ?? [])
      + header.flatMap { $0.conditions(isDenial: isDenial) }
      + (methods.isEmpty ? [] : [["header": .method(methods)]])
  }
}

extension IntentionHTTPHeaderPermission {
  /// Older Envoys match a repeated header as one comma-separated string. A caller could thus evade a denial by adding a
  /// value, or hide a forbidden one (CVE-2024-10006, and CVE-2026-26308 in Envoy itself).
  fileprivate func conditions(isDenial: Bool) -> [Dynamic] {
    let value: Dynamic? = .textMatch(
      exact: exact, prefix: prefix, suffix: suffix, contains: contains, regex: regex, ignoresCase: ignoreCase)
    var matcher = Dynamic.header(name, value, isInverted: invert)
    // A missing header has neither a forbidden nor a required value.
    if isDenial, invert, value != nil { matcher = matcher.with(["treatMissingHeaderAsEmpty": true]) }
    let plain: Dynamic = ["header": matcher]
    guard isDenial != invert, let elementPattern else { return [plain] }
    let amongOthers: Dynamic = ["header": .header(name, .textMatch(regex: elementPattern))]
    return isDenial
      ? [Conditions.onRequests.any([plain, amongOthers])] : [plain, Conditions.onRequests.not(amongOthers)]
  }

  /// Matches the value as an element of a list, with any white space around it (RFC 9110, section 5.6.1).
  ///
  /// `\C` is any byte; a dot would stop at one that is not UTF-8.
  private var elementPattern: String? {
    func literal(_ text: String) -> String {
      let escaped = text.unicodeScalars.map { #"\.+*?()|[]{}^$"#.unicodeScalars.contains($0) ? "\\\($0)" : "\($0)" }
      return (ignoreCase ? "(?i:" : "(?:") + escaped.joined() + ")"
    }
    let element: String? =
      if !exact.isEmpty {
        literal(exact)
      } else if !prefix.isEmpty {
        literal(prefix) + #"\C*"#
      } else if !suffix.isEmpty {
        #"\C*"# + literal(suffix)
      } else {
        nil
      }
    return element.map { #"(?:\C*,)?[ \t]*"# + $0 + #"[ \t]*(?:,\C*)?"# }
  }
}
