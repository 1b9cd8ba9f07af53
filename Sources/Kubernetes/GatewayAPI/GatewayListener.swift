import Model

/// A listener of a Gateway.
struct GatewayListener {
  let name: String
  let port: Int
  let `protocol`: String
  /// `*` for all.
  let hostname: String
  /// The names of Secrets in the Gateway's namespace.
  private(set) var certificates: [String] = []
  /// Why it is not served.
  var problem: Condition?
  var attachedRoutes = 0
  private let allowed: Dynamic

  init(_ json: Dynamic, in namespace: String) {
    name = json.text("name")
    port = json.integer("port") ?? 0
    `protocol` = json.text("protocol")
    hostname = json["hostname"]?.string ?? "*"
    allowed = json.member("allowedRoutes")
    do {
      guard routeKind != nil else {
        throw Condition.failed("Accepted", "UnsupportedProtocol", "use HTTP, HTTPS or TCP")
      }
      guard port != GatewayDefinition.adminPort else {
        throw Condition.failed("Accepted", "PortUnavailable", "the proxy needs port \(port) for itself")
      }
      if `protocol` == "HTTPS" { certificates = try Self.certificates(json.member("tls"), in: namespace) }
    } catch {
      problem = error as? Condition
    }
  }

  private static func certificates(_ tls: Dynamic, in namespace: String) throws(Condition) -> [String] {
    // Ignoring one of them could admit clients that it is there to refuse.
    if let other = tls.firstMember(besides: ["mode", "certificateRefs"]) {
      throw .failed("Accepted", "UnsupportedValue", "tls.\(other) is not supported")
    }
    let references = tls.items("certificateRefs")
    guard tls.text("mode") != "Passthrough", !references.isEmpty,
      references.allSatisfy({
        $0.text("group").isEmpty && ["", "Secret"].contains($0.text("kind")) && $0.text("name").isPlainName
      })
    else {
      throw .failed(
        "ResolvedRefs", "InvalidCertificateRef", "an HTTPS listener ends TLS with certificates from Secrets")
    }
    guard references.allSatisfy({ ["", namespace].contains($0.text("namespace")) }) else {
      throw .failed(
        "ResolvedRefs", "RefNotPermitted", "the gateway mounts its Secrets, so they have to be in its namespace")
    }
    return references.map { $0.text("name") }
  }

  /// Nil for a protocol that is not supported.
  var routeKind: RouteKind? { ["HTTP": .http, "HTTPS": .http, "TCP": .tcp][`protocol`] }

  /// Empty if it allows only others.
  var supportedKinds: [RouteKind] {
    let named = allowed.items("kinds").map { $0.text("kind") }
    return [routeKind].compactMap(\.self).filter { named.isEmpty || named.contains($0.rawValue) }
  }

  var allowsUnsupportedKinds: Bool { allowed.items("kinds").contains { $0.text("kind") != routeKind?.rawValue } }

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
    func covers(_ pattern: String, _ name: String) -> Bool {
      pattern == name || (pattern.hasPrefix("*") && name.hasSuffix(pattern.dropFirst()))
    }
    if names.isEmpty { return [hostname] }
    return names.compactMap { covers(hostname, $0) ? $0 : covers($0, hostname) ? hostname : nil }
  }
}

enum RouteKind: String, Sendable, CaseIterable {
  case http = "HTTPRoute"
  case tcp = "TCPRoute"

  var plural: String { rawValue.lowercased() + "s" }
}

extension Dynamic {
  /// The name of a member that says something, and is none of these.
  func firstMember(besides known: [String]) -> String? {
    object?.first { !known.contains($0.key) && ![.null, [:], []].contains($0.value) }?.key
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
