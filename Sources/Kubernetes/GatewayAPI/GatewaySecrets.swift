import Model

/// Reads the Secrets of listeners, and delivers copies of them to the gateways' pods without delay.
struct GatewaySecrets {
  /// How often the Secrets are reread. They are read by name, because a watch would send the controller every Secret in
  /// the cluster.
  private static let rereadInterval = Duration.seconds(4)
  private static let versionAnnotation = Annotations.prefix + "certificates-version"

  private struct Reading {
    let time = ContinuousClock.now
    let version: String?
    /// The parsed certificate; nil if the Secret does not exist.
    let certificate: Result<ListenerCertificate, ObjectProblem>?
  }

  private var readings: [String: Reading] = [:]
  /// The version of the gateway's Secret that was last announced to each pod, by the pod's uid.
  private var announced: [String: String] = [:]

  /// A Secret that cannot be read keeps its last reading.
  ///
  /// - Parameter keys: the Secrets to read, each as `namespace/name`.
  mutating func read(_ keys: Set<String>, _ round: Round) async throws -> [String: Result<
    ListenerCertificate, ObjectProblem
  >] {
    readings = readings.filter { keys.contains($0.key) }
    for key in keys {
      let last = readings[key]
      if let last, last.time.duration(to: .now) < Self.rereadInterval { continue }
      let reference = ObjectReference(
        .secret, String(key.drop { $0 != "/" }.dropFirst()), in: String(key.prefix { $0 != "/" }))
      let outcome = try await round.attempt("read the certificate", for: reference) {
        try await round.api.get(reference.path)
      }
      guard case .success(let secret) = outcome else { continue }
      let certificate =
        secret?.version == last?.version
        ? last?.certificate
        : secret.map { secret in Result { () throws(ObjectProblem) in try ListenerCertificate(secret) } }
      readings[key] = Reading(version: secret?.version, certificate: certificate)
    }
    return readings.compactMapValues(\.certificate)
  }

  /// A Secret of the Gateway of which it is not even known whether it exists.
  func unread(of gateway: PlannedGateway) -> String? {
    gateway.listeners.flatMap(\.secretKeys).first { readings[$0] == nil }
  }

  /// Changes an annotation on each pod, which makes the kubelet refresh the mounted Secret. Otherwise the kubelet does
  /// so only about once a minute.
  ///
  /// - Parameter copies: the Secrets that gateways mount. Each has the name of its gateway's service account.
  mutating func announce(_ copies: [KubernetesObject], to pods: [MeshPod], _ round: Round) async throws {
    let versions = Dictionary(copies.map { ($0.key, $0.version) }) { first, _ in first }
    var current: [String: String] = [:]
    for pod in pods {
      guard let account = pod.gatewayAccount, let version = versions["\(pod.namespace)/\(account)"] else { continue }
      if announced[pod.uid] != version {
        let purpose = "announce version \(version) of the certificates"
        guard try await round.annotate(purpose, pod, [Self.versionAnnotation: version]) == nil else { continue }
      }
      current[pod.uid] = version
    }
    announced = current
  }
}
