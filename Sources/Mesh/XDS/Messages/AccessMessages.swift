import Model
import ProconsulProxySpec

// Envoy's filters for access control hold either who is allowed or who is denied. Where the default of the datacenter allows,
// those are named who are denied, else those who are allowed. Intentions that agree with the default need no rule of their own,
// but they are exceptions from those that come after them.

extension Translation {
  /// The filter that decides about connections.
  func connectionRules(_ callers: CallerPolicy) -> Dynamic {
    .part(
      "envoy.filters.network.rbac", "filters.network.rbac.v3.RBAC",
      ["rules": rules(callers, readsRequests: false), "statPrefix": "connect_authz"])
  }

  /// The filters that decide about requests: first tokens are read, if any intention asks for some.
  func requestRules(_ callers: CallerPolicy) -> [Dynamic] {
    let access: Dynamic = .part(
      "envoy.filters.http.rbac", Self.requestRulesType, ["rules": rules(callers, readsRequests: true)])
    return [tokenFilter(callers), access].compactMap(\.self)
  }

  // A connection keeps the filters of the listener that accepted it. So its requests also pass the rules as they are now, which
  // Envoy gets as a resource of their own; once that is withdrawn, it answers them with an error. The rules in the listener
  // stay: their change is what makes Envoy end the streams that are under way.

  /// The resources with the current rules of a chain; none where callers are not judged. Envoy cannot use one for a listener's
  /// filter and for an upstream filter, and older connections may have the other kind.
  func currentRules(of chain: ListenerChain) -> [Dynamic] {
    guard let callers = chain.callers else { return [] }
    let rules = rules(callers, readsRequests: true)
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

  private func rules(_ callers: CallerPolicy, readsRequests: Bool) -> Dynamic {
    let exception = callers.allowsByDefault ? Intention.deny : Intention.allow
    var policies = DynamicObject()
    var connections: [Dynamic] = []
    /// The nearest last.
    var earlier: [(caller: Caller, principal: Dynamic)] = []
    var decided: Set<Caller> = []

    for intention in callers.intentions {
      let caller = Caller(name: intention.sourceName, peer: intention.sourcePeer)
      guard !decided.contains(caller), !decided.contains(caller.anyone), let identity = identity(caller, callers) else {
        continue
      }
      let exempt = caller == caller.anyone ? earlier.filter { $0.caller.peer == caller.peer } : []
      var principal = Conditions.onCallers.all(
        [identity] + exempt.reversed().map { Conditions.onCallers.not($0.principal) })
      decided.insert(caller)
      earlier.append((caller, identity))

      if let tokens = self.tokens(intention.jwt, Conditions.onCallers) {
        // A connection shows no token.
        guard readsRequests else {
          if exception == Intention.deny { connections.append(principal) }
          continue
        }
        if exception == Intention.allow {
          principal = Conditions.onCallers.all([principal, tokens])
        } else {
          connections.append(Conditions.onCallers.all([principal, Conditions.onCallers.not(tokens)]))
        }
      }
      if intention.permissions.isEmpty {
        if intention.action == exception { connections.append(principal) }
      } else if readsRequests {
        let permissions = self.permissions(callers.permissions(of: intention), exception)
        if !permissions.isEmpty {
          policies.append(
            "consul-intentions-layer7-\(policies.count + connections.count)",
            ["permissions": .array(permissions), "principals": [principal]])
        }
      } else if exception == Intention.deny {
        // Nobody knows what is asked for, so nothing of it can be allowed.
        connections.append(principal)
      }
    }
    if !connections.isEmpty {
      policies.append(
        "consul-intentions-layer4", ["permissions": [["any": true]], "principals": .array(connections)])
    }
    return .message([
      "action": exception == Intention.deny ? "DENY" : nil,
      "policies": policies.isEmpty ? nil : .object(policies),
    ])
  }

  /// The condition that the certificate of a caller has to meet; nil for those of clusters that are not known.
  private func identity(_ caller: Caller, _ callers: CallerPolicy) -> Dynamic? {
    guard let domain = caller.peer.isEmpty ? snapshot.trustDomain : callers.peers[caller.peer] else { return nil }
    let service = caller == caller.anyone ? "[^/]+" : caller.name.uriPattern
    let pattern = "^spiffe://\(domain)/ns/default/dc/[^/]+/svc/\(service)$"
    return ["authenticated": ["principalName": ["safeRegex": ["regex": .string(pattern)]]]]
  }

  /// Which requests are the exception among those of one source. The first permission that fits decides.
  private func permissions(_ permissions: [IntentionPermission], _ exception: String) -> [Dynamic] {
    var exempt: [Dynamic] = []
    var rules: [Dynamic] = []
    for permission in permissions {
      let tokens = self.tokens(permission.jwt, Conditions.onRequests)
      let conditions =
        (permission.http?.conditions(isDenial: permission.action == Intention.deny) ?? [])
        + [tokens].compactMap(\.self)
      let rule: Dynamic = conditions.isEmpty ? ["any": true] : Conditions.onRequests.all(conditions)
      if permission.action == exception {
        rules.append(Conditions.onRequests.all([rule] + exempt.reversed().map(Conditions.onRequests.not)))
      } else {
        exempt.append(rule)
      }
    }
    return rules
  }
}

extension ListenerChain {
  fileprivate func currentRulesName(isUpstream: Bool) -> String {
    (isUpstream ? "consul.upstream_intentions." : "consul.intentions.") + label
  }
}

/// Whom an intention is about.
private struct Caller: Hashable {
  var name: String
  /// The cluster; "" for the own one.
  var peer: String

  var anyone: Caller { Caller(name: "*", peer: peer) }
}

/// Envoy joins conditions on callers and on requests in the same way, under different names.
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
  /// A regular expression for this name as it stands in the URI of an identity.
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
  /// Envoy compares a header that comes several times as one text with commas. So a caller could add a value to one that is
  /// denied, or hide one that must not be there (CVE-2024-10006, and CVE-2026-26308 in Envoy itself).
  fileprivate func conditions(isDenial: Bool) -> [Dynamic] {
    let value: Dynamic? = .textMatch(
      exact: exact, prefix: prefix, suffix: suffix, contains: contains, regex: regex, ignoresCase: ignoreCase)
    var matcher = Dynamic.header(name, value, isInverted: invert)
    // A header that is missing has no forbidden value, and no required one either.
    if isDenial, invert, value != nil { matcher = matcher.with(["treatMissingHeaderAsEmpty": true]) }
    let plain: Dynamic = ["header": matcher]
    let amongOthers: [Dynamic] = self.amongOthers.map { ["header": .header(name, $0)] }
    if amongOthers.isEmpty || isDenial == invert { return [plain] }
    return isDenial
      ? [Conditions.onRequests.any([plain] + amongOthers)]
      : [plain, Conditions.onRequests.not(Conditions.onRequests.any(amongOthers))]
  }

  /// How the value looks when it is one of several.
  private var amongOthers: [Dynamic] {
    func match(prefix: String = "", suffix: String = "", contains: String = "") -> Dynamic? {
      .textMatch(prefix: prefix, suffix: suffix, contains: contains, ignoresCase: ignoreCase)
    }
    let matches =
      if !exact.isEmpty {
        [match(prefix: exact + ","), match(suffix: "," + exact), match(contains: ",\(exact),")]
      } else if !prefix.isEmpty {
        [match(contains: "," + prefix)]
      } else if !suffix.isEmpty {
        [match(contains: suffix + ",")]
      } else {
        [Dynamic?]()
      }
    return matches.compactMap(\.self)
  }
}
