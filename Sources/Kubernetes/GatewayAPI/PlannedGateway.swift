import Model

/// A Gateway of one of our classes, and what stands for it at the servers.
struct PlannedGateway {
  static let certificateFolder = "/consul/certificates"

  let object: KubernetesObject
  let definition: GatewayDefinition
  var listeners: [GatewayListener]
  /// Why it is not accepted. What was made for it before then stays, so that a mistake releases no load balancer.
  var refusal: Condition?

  init(_ object: KubernetesObject, _ ownership: ServiceOwnership) {
    self.object = object
    // Mirrored namespaces keep their gateways apart, although all are in the default namespace.
    let isQualified = !ownership.placement.scope(of: object.namespace).isDefaultNamespace
    definition = GatewayDefinition(
      kind: ServiceKind.apiGateway, name: isQualified ? "\(object.name)-\(object.namespace)" : object.name,
      object: object.name,
      namespace: object.namespace)
    listeners = object.spec.items("listeners").map { GatewayListener($0, in: object.namespace) }
    for (index, listener) in listeners.enumerated()
    where listeners.contains(where: { $0.port == listener.port && $0.protocol != listener.protocol }) {
      listeners[index].problem = Condition(
        type: "Conflicted", isTrue: true, reason: "ProtocolConflict",
        message: "the listeners of port \(listener.port) differ in their protocols")
    }
    let other =
      object.spec.firstMember(besides: ["gatewayClassName", "listeners", "infrastructure"])
      ?? object.spec.member("infrastructure").firstMember(besides: ["labels", "annotations"]).map {
        "infrastructure." + $0
      }
    if !ownership.namespaces.isEmpty, !ownership.namespaces.contains(object.namespace) {
      refusal = .failed("Accepted", "Invalid", "the namespace \(object.namespace) is not among the mesh's")
    } else if !object.name.isServiceName || definition.name == "consul" {
      refusal = .failed(
        "Accepted", "Invalid",
        "its name becomes that of a Service, so it has no dots, begins with a letter, and is not consul")
    } else if let other {
      refusal = .failed(
        "Accepted", other == "addresses" ? "UnsupportedAddress" : "Invalid", "spec.\(other) is not supported")
    } else if ports.isEmpty {
      refusal = .failed("Accepted", "ListenersNotValid", "no listener can be served")
    }
  }

  private var served: [GatewayListener] { listeners.filter { $0.problem == nil } }
  var ports: [Int] { Set(served.map(\.port)).sorted() }
  var secrets: [String] { Set(served.flatMap(\.certificates)).sorted() }

  /// An entry has one host name for a port: that of all its listeners, or else `*`.
  func hostname(of port: Int) -> String {
    let names = Set(served.filter { $0.port == port }.map(\.hostname))
    return names.count == 1 ? names.first ?? "*" : "*"
  }

  /// The entry's listener for a port.
  func reference(to port: Int) -> ResourceReference {
    var reference = ResourceReference()
    reference.kind = APIGateway.kind.rawValue
    reference.name = definition.name
    reference.sectionName = "port-\(port)"
    return reference
  }

  /// Certificates stay in files, so the controller needs no access to Secrets, and no key is stored at the servers.
  var entries: [ConfigEntry] {
    func name(of secret: String) -> String { "\(definition.name).\(secret)" }
    let certificates = secrets.map { secret in
      var entry = FileSystemCertificate(name: name(of: secret))
      entry.certificate = "\(Self.certificateFolder)/\(secret)/tls.crt"
      entry.privateKey = "\(Self.certificateFolder)/\(secret)/tls.key"
      return ConfigEntry(entry)
    }
    var gateway = APIGateway(name: definition.name)
    gateway.listeners = ports.map { port in
      let merged = served.filter { $0.port == port }
      var listener = APIGatewayListener()
      listener.name = reference(to: port).sectionName
      listener.port = port
      listener.protocol = merged.first?.routeKind == .tcp ? "tcp" : "http"
      if listener.protocol == "http", hostname(of: port) != "*" { listener.hostname = hostname(of: port) }
      var seen: Set<String> = []
      listener.tls.certificates = merged.flatMap(\.certificates).filter { seen.insert($0).inserted }.map { secret in
        var reference = ResourceReference()
        reference.kind = FileSystemCertificate.kind.rawValue
        reference.name = name(of: secret)
        return reference
      }
      return listener
    }
    return certificates + [ConfigEntry(gateway)]
  }
}
