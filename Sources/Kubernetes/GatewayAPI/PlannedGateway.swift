import ProconsulSystem
import Model
import ProconsulMeshRules

/// A Gateway of one of our classes, and its representation on the servers.
struct PlannedGateway {
  static let certificateFolder = "/consul/certificates"
  /// The API server's limit on the data of a Secret, in bytes.
  private static let certificatesSizeMax = 1 << 20

  let object: KubernetesObject
  let definition: GatewayDefinition
  let settings: GatewayWorkloadSettings
  var listeners: [GatewayListener]
  var routeEntries: [PlannedEntry] = []
  /// The reason why the Gateway is not accepted. Its Deployment and Service are then left unchanged, so that a mistake
  /// does not release a load balancer.
  private(set) var refusal: Condition?
  /// Whether the Gateway has permissions, config entries and certificates. These are kept up to date even if the
  /// Gateway is rejected after it has started. Otherwise its owner could keep a revoked grant in force with a
  /// deliberate mistake.
  private(set) var isRunning = false
  private let backendNode: String

  /// - Parameter takenNames: the owner of each name in the catalog.
  init(
    _ object: KubernetesObject, of ownClass: PlannedClass, _ inputs: GatewayInputs, _ ownership: ServiceOwnership,
    takenNames: [String: String]
  ) {
    self.object = object
    settings = ownClass.settings
    backendNode = settings.allowsPlainBackends ? ownership.placement.backendNode : ""
    // All gateways are in the default namespace, so those from mirrored namespaces get qualified names to keep them
    // apart.
    let isQualified = !ownership.placement.scope(of: object.namespace).isDefaultNamespace
    definition = GatewayDefinition(
      kind: ServiceKind.apiGateway, name: isQualified ? "\(object.name)-\(object.namespace)" : object.name,
      object: object.name, namespace: object.namespace)
    listeners = object.spec.items("listeners").map { GatewayListener($0, of: object, inputs) }
    markConflicts()
    limitCertificates()
    if let problem = nameProblem(ownership, takenNames) {
      refusal = .failed("Accepted", "Invalid", problem)
      return
    }
    let account = inputs.accounts[object.key]
    refusal = specProblem(ownClass, account: account)
    isRunning = refusal == nil || account != nil
  }

  private mutating func markConflicts() {
    let supported = listeners.enumerated().filter { $0.element.routeKind != nil }
    for (index, listener) in supported {
      let others = supported.filter { $0.offset != index && $0.element.port == listener.port }.map(\.element)
      func conflict(_ reason: String, _ what: String) -> Condition {
        Condition(
          type: "Conflicted", isTrue: true, reason: reason,
          message: "another listener of port \(listener.port) has \(what)")
      }
      if others.contains(where: { $0.protocol != listener.protocol }) {
        listeners[index].problem = conflict("ProtocolConflict", "a different protocol")
      } else if others.contains(where: { $0.hostname == listener.hostname }) {
        listeners[index].problem = conflict("HostnameConflict", "the same host name")
      }
    }
  }

  private mutating func limitCertificates() {
    var room = Self.certificatesSizeMax
    for (index, listener) in listeners.enumerated() where listener.problem == nil {
      let size = listener.certificates.reduce(0) { $0 + $1.size }
      if size <= room {
        room -= size
      } else {
        listeners[index].problem = .unresolved(
          "InvalidCertificateRef", "the certificates of all listeners exceed 1 MiB; move some to another Gateway")
      }
    }
  }

  private func nameProblem(_ ownership: ServiceOwnership, _ takenNames: [String: String]) -> String? {
    if !ownership.namespaces.isEmpty, !ownership.namespaces.contains(object.namespace) {
      return "the namespace \(object.namespace) is not among the mesh's namespaces"
    }
    // `*` only turns sidecars off, and Gateways are useful without them.
    if ownership.placement.deniedNamespaces.contains(object.namespace) {
      return "the namespace \(object.namespace) is excluded from the mesh"
    }
    if !object.name.isServiceName || definition.name == "consul" {
      return """
        the Gateway's name is also used for its Service, so it must begin with a letter, have no dots, and not be \
        consul
        """
    }
    return takenNames[definition.name].map { "\($0) already has the name \(definition.name) in the catalog" }
  }

  /// - Parameter account: nil if the Gateway has never been started.
  private func specProblem(_ ownClass: PlannedClass, account: KubernetesObject?) -> Condition? {
    if !ownClass.accepted.isTrue { return ownClass.accepted }
    // The chart's settings could turn an internal Service into a public one.
    if ownClass.hasLostConfig, let former = account?.annotations[GatewayWorkload.configAnnotation] {
      return .failed(
        "Accepted", "InvalidParameters",
        "the GatewayClassConfig \(former) is gone; remove the parametersRef of the class to use the chart's settings")
    }
    var known = ["gatewayClassName", "listeners", "infrastructure", "tls"]
    if ["", "None"].contains(object.spec.member("allowedListeners").member("namespaces").text("from")) {
      known.append("allowedListeners")
    }
    let unknown =
      object.spec.members(besides: known)
      + object.spec.member("infrastructure").members(besides: ["labels", "annotations"]).map { "infrastructure." + $0 }
      + object.spec.member("tls").members(besides: ["frontend"]).map { "tls." + $0 }
    if let field = unknown.first {
      let reasons = ["addresses": "UnsupportedAddress", "infrastructure.parametersRef": "InvalidParameters"]
      return .failed("Accepted", reasons[field] ?? "Invalid", "spec.\(field) is not supported")
    }
    return ports.isEmpty ? .failed("Accepted", "ListenersNotValid", listenerProblems) : nil
  }

  /// Describes the listeners that are not served; "" if all are served.
  var listenerProblems: String {
    listeners.compactMap { listener in listener.problem.map { "listener \(listener.name): \($0.message)" } }
      .joined(separator: "; ")
  }

  private var served: [GatewayListener] { listeners.filter { $0.problem == nil } }
  /// The ports of the Gateway's Service. A listener that is waiting for its Secret already has its port.
  var ports: [Int] { Set(listeners.filter(\.isAccepted).map(\.port)).sorted() }

  /// The content of `certificateFolder` in Base64, by file name.
  var certificateFiles: [String: String] {
    var files: [String: String] = [:]
    for (name, certificate) in served.flatMap({ zip($0.certificateNames, $0.certificates) }) {
      files[name + ".crt"] = certificate.chain
      files[name + ".key"] = certificate.key.revealed
    }
    return files
  }

  // MARK: Config entries

  /// The host name of a port. An entry has only one per port: the name that all of the port's listeners share, or else
  /// `*`.
  func hostname(of port: Int) -> String {
    let names = Set(served.filter { $0.port == port }.map(\.hostname))
    return names.count == 1 ? names.first ?? HostPattern.any : HostPattern.any
  }

  /// The entry's listener for a port.
  func reference(to port: Int) -> ResourceReference {
    var reference = ResourceReference()
    reference.kind = APIGateway.kind.rawValue
    reference.name = definition.name
    reference.sectionName = "port-\(port)"
    return reference
  }

  /// The config entries, in a valid order for writing. Certificates stay in files, so that the servers store no private
  /// key.
  var entries: [PlannedEntry] {
    guard isRunning, !served.isEmpty else { return [] }
    let certificates = served.flatMap(\.certificateNames).map { name in
      var entry = FileSystemCertificate(name: entryName(ofCertificate: name))
      entry.certificate = "\(Self.certificateFolder)/\(name).crt"
      entry.privateKey = "\(Self.certificateFolder)/\(name).key"
      return ConfigEntry(entry)
    }
    var gateway = APIGateway(name: definition.name)
    gateway.listeners = Set(served.map(\.port)).sorted().map(entryListener)
    details.store(in: &gateway)
    return (certificates + [ConfigEntry(gateway)]).map { PlannedEntry(wanted: $0) } + routeEntries
  }

  private func entryName(ofCertificate name: String) -> String { "\(definition.name).\(name)" }

  private func entryListener(at port: Int) -> APIGatewayListener {
    let merged = served.filter { $0.port == port }
    checkInvariant(Set(merged.map(\.certificates.isEmpty)).count == 1, "a port is served either with TLS or without")
    checkInvariant(merged.allSatisfy { $0.routeKind == merged[0].routeKind }, "a port serves only one kind of route")
    checkInvariant(
      Set(merged.map(\.hostname)).count == merged.count, "the served listeners of a port have distinct host names")
    var listener = APIGatewayListener()
    listener.name = reference(to: port).sectionName
    listener.port = port
    listener.protocol = merged.first?.routeKind == .tcp ? "tcp" : "http"
    if listener.protocol == "http", hostname(of: port) != HostPattern.any { listener.hostname = hostname(of: port) }
    listener.tls.certificates = merged.flatMap(\.certificateNames).map { name in
      var reference = ResourceReference()
      reference.kind = FileSystemCertificate.kind.rawValue
      reference.name = entryName(ofCertificate: name)
      return reference
    }
    return listener
  }

  /// The details also include listeners that are not served, so that wider listeners do not receive their hosts.
  private var details: GatewayDetails {
    var details = GatewayDetails()
    details.backendNode = backendNode
    details.listeners = listeners.filter { $0.routeKind == .http || $0.hostname != HostPattern.any }.map { own in
      var listener = GatewayDetails.Listener()
      listener.port = own.port
      listener.hostname = own.hostname
      if own.problem == nil { listener.certificates = own.certificateNames.map(entryName) }
      return listener
    }
    return details
  }
}
