import Model
import ProconsulMeshRules

/// A listener of a Gateway.
struct GatewayListener {
  let name: String
  let port: Int
  let `protocol`: String
  /// The listener's host name, as a `HostPattern`.
  let hostname: String
  /// The `namespace/name` of each Secret that the listener references and is allowed to use.
  private(set) var secretKeys: [String] = []
  /// The usable certificates. One is enough to serve the listener.
  private(set) var certificates: [ListenerCertificate] = []
  /// The listener's first reference that cannot be resolved.
  private(set) var unresolved: Condition?
  /// The reason why the listener is not served.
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

  /// Rejects unsupported TLS options and policies. Ignoring one could admit the clients that it is meant to keep out.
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

  /// Whether the listener is valid, apart from a possibly missing certificate.
  var isAccepted: Bool { problem == nil || problem?.type == "ResolvedRefs" }

  /// One name for each of `certificates`. The names do not depend on the Secrets, so a pod uses its old files until it
  /// has the new ones.
  var certificateNames: [String] {
    certificates.indices.map { "\(port)-\(Identifier.derived(from: hostname).suffix(12))-\($0)" }
  }

  /// The kind of route for the listener's protocol; nil if the protocol is not supported.
  var routeKind: RouteKind? { ["HTTP": .http, "HTTPS": .http, "TCP": .tcp][`protocol`] }

  /// The route kinds that the listener allows and can serve. Empty if it allows only other kinds.
  var supportedKinds: [RouteKind] {
    let named = allowed.items("kinds")
    return named.isEmpty || named.contains(where: serves) ? [routeKind].compactMap(\.self) : []
  }

  private func serves(_ kind: Dynamic) -> Bool {
    kind.text("kind") == routeKind?.rawValue && kind["group"]?.string ?? GatewayPlan.group == GatewayPlan.group
  }

  /// - Parameter labels: the labels of the route's namespace.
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

  /// The hosts that both this listener and a route accept.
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

  /// Whether this value, read as a LabelSelector, matches the labels.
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
