import Model
import ProconsulMeshRules

/// A listener of a Gateway.
struct GatewayListener {
  let name: String
  let port: Int
  let `protocol`: String
  /// A `HostPattern`.
  let hostname: String
  /// The `namespace/name` of each Secret that it names and may use.
  private(set) var secretKeys: [String] = []
  /// Those that are usable. One is enough.
  private(set) var certificates: [ListenerCertificate] = []
  /// Its first reference that leads nowhere.
  private(set) var unresolved: Condition?
  /// Why it is not served.
  var problem: Condition?
  var attachedRoutes = 0
  private let allowed: Dynamic

  init(_ json: Dynamic, of gateway: KubernetesObject, _ inputs: GatewayInputs) {
    name = json.text("name")
    port = json.integer("port") ?? 0
    `protocol` = json.text("protocol")
    hostname = json["hostname"]?.string ?? HostPattern.any
    allowed = json.member("allowedRoutes")
    problem = refusal(json.member("tls"), of: gateway, policies: inputs[.policies])
    if `protocol` == "HTTPS", problem == nil {
      resolve(json.member("tls").items("certificateRefs"), in: gateway.namespace, inputs)
    }
    if unresolved == nil, let other = allowed.items("kinds").first(where: { !serves($0) }) {
      unresolved = .unresolved("InvalidRouteKinds", "it cannot serve routes of the kind \(other.text("kind"))")
    }
  }

  /// Ignoring a TLS option or a policy could admit the clients that it is there to refuse.
  private func refusal(_ tls: Dynamic, of gateway: KubernetesObject, policies: [KubernetesObject]) -> Condition? {
    if routeKind == nil {
      return .failed("Accepted", "UnsupportedProtocol", "\(`protocol`) is not supported; use HTTP, HTTPS or TCP")
    }
    if port == GatewayDefinition.adminPort {
      return .failed("Accepted", "PortUnavailable", "the proxy needs port \(port) for itself")
    }
    let applying = policies.filter { policy in
      let target = policy.spec.member("targetRef")
      return policy.namespace == gateway.namespace && target.text("name") == gateway.name
        && ["", name].contains(target.text("sectionName"))
    }
    if let policy = applying.map(\.name).min() { return .unsupported("the GatewayPolicy \(policy)") }
    guard `protocol` == "HTTPS" else { return nil }
    if let other = tls.members(besides: ["mode", "certificateRefs"]).first { return .unsupported("tls.\(other)") }
    if tls.text("mode") == "Passthrough" { return .unsupported("TLS passthrough") }
    let frontend = gateway.spec.member("tls").member("frontend")
    let clients = frontend.items("perPort").first { $0.integer("port") == port }?["tls"] ?? frontend.member("default")
    return clients.members(besides: []).isEmpty
      ? nil : .unsupported("validating client certificates (spec.tls.frontend)")
  }

  private mutating func resolve(_ references: [Dynamic], in home: String, _ inputs: GatewayInputs) {
    func invalid(_ message: String) -> Condition { .unresolved("InvalidCertificateRef", message) }
    for reference in references {
      do throws(Condition) {
        guard reference.refers(toCoreKind: "Secret"), reference.text("name").isPlainName else {
          throw invalid("each of the certificateRefs must name a Secret")
        }
        let key = try inputs.grants.key(of: reference, to: "Secret", from: "Gateway", in: home)
        secretKeys.append(key)
        switch inputs.secrets[key] {
        case .success(let certificate): certificates.append(certificate)
        case .failure(let reason): throw invalid("the Secret \(key) \(reason)")
        case nil: throw invalid("there is no Secret \(key)")
        }
      } catch {
        unresolved = unresolved ?? error
      }
    }
    if certificates.isEmpty { problem = unresolved ?? invalid("an HTTPS listener needs certificateRefs") }
  }

  /// Whether nothing but a certificate is missing, if anything.
  var isAccepted: Bool { problem == nil || problem?.type == "ResolvedRefs" }

  /// One for each of `certificates`. They do not depend on the Secrets, so a pod uses its former files until it has the new ones.
  var certificateNames: [String] {
    certificates.indices.map { "\(port)-\(Identifier.derived(from: hostname).suffix(12))-\($0)" }
  }

  /// Nil for a protocol that is not supported.
  var routeKind: RouteKind? { ["HTTP": .http, "HTTPS": .http, "TCP": .tcp][`protocol`] }

  /// Empty if it allows only others.
  var supportedKinds: [RouteKind] {
    let named = allowed.items("kinds")
    return named.isEmpty || named.contains(where: serves) ? [routeKind].compactMap(\.self) : []
  }

  private func serves(_ kind: Dynamic) -> Bool {
    kind.text("kind") == routeKind?.rawValue && kind["group"]?.string ?? GatewayPlan.group == GatewayPlan.group
  }

  /// - Parameter labels: of the route's namespace.
  func allows(_ kind: RouteKind, isInSameNamespace: Bool, labels: [String: String]) -> Bool {
    guard supportedKinds.contains(kind) else { return false }
    let namespaces = allowed.member("namespaces")
    switch namespaces.text("from") {
    case "All": return true
    case "Selector": return namespaces["selector"]?.selects(labels) ?? false
    case "Same", "": return isInSameNamespace
    default: return false
    }
  }

  /// The hosts that both this and a route accept.
  func hosts(among names: [String]) -> [String] {
    names.isEmpty ? [hostname] : names.compactMap { HostPattern.intersection($0, hostname) }
  }
}

enum RouteKind: String, Sendable, CaseIterable {
  case http = "HTTPRoute"
  case tcp = "TCPRoute"

  var collection: GatewayCollection { self == .http ? .httpRoutes : .tcpRoutes }
}

extension Dynamic {
  /// The names of the members that are neither empty nor known.
  func members(besides known: [String]) -> [String] {
    (object?.members ?? []).filter { !known.contains($0.key) && ![.null, [:], []].contains($0.value) }.map(\.key)
  }

  /// As a LabelSelector.
  fileprivate func selects(_ labels: [String: String]) -> Bool {
    texts("matchLabels").allSatisfy { labels[$0.key] == $0.value }
      && items("matchExpressions").allSatisfy { expression in
        let value = labels[expression.text("key")]
        let isListed = value.map { expression.items("values").contains(.string($0)) } ?? false
        return ["In": isListed, "NotIn": !isListed, "Exists": value != nil, "DoesNotExist": value == nil][
          expression.text("operator")] ?? false
      }
  }
}
