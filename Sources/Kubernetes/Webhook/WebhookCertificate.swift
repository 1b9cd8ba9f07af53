import Logging
import Model
import ProconsulCertificates
import Synchronization
import TransportSecurity

/// The certificate that all replicas of the webhook share through a Secret. Any of them creates or renews it.
///
/// The API server trusts the present CA and the one before. A replica goes on with the old certificate for one more round,
/// so that the API server knows the new CA by then.
final class WebhookCertificate: Sendable {
  private struct State {
    var context: TLSContext?
    var served = ""
    var seen = ""
  }

  /// The name of the MutatingWebhookConfiguration.
  private let configurationName: String
  /// The name of the Service and the Secret.
  private let name: String
  private let lifetime: Duration
  private let api: KubernetesAPI
  private let logger: Logger
  private let state = Mutex(State())

  init(name: String, configuration: String, lifetime: Duration, api: KubernetesAPI, logger: Logger) {
    self.name = name
    configurationName = configuration
    self.lifetime = lifetime
    self.api = api
    self.logger = logger
  }

  /// Nil until the API server trusts a certificate.
  var context: TLSContext? { state.withLock { $0.context } }

  func maintain() async {
    await RetryLoop("renew the webhook's certificate", logger).run(pause: min(.seconds(10), lifetime / 12)) {
      let values = try await KubernetesSecret(name: name, api: api).values(updatedBy: renewal)
      try await publish(values["ca.crt", default: ""] + values["previous-ca.crt", default: ""])
      try adopt(values["tls.crt", default: ""], key: values["tls.key", default: ""])
    }
  }

  /// The CA signs once, and its key is not kept.
  private func renewal(of values: [String: String]) throws -> [String: String]? {
    guard IssuedCertificate.isDue(values["tls.crt"], lifetime: lifetime) else { return nil }
    let authority = try IssuedCertificate.authority("\(name) CA", lifetime: lifetime)
    let leaf = try IssuedCertificate(names: ["\(name).\(api.namespace).svc"], lifetime: lifetime, by: authority)
    return [
      "tls.crt": leaf.certificate, "tls.key": leaf.key, "ca.crt": authority.certificate.pem,
      "previous-ca.crt": values["ca.crt", default: ""],
    ]
  }

  private func publish(_ authorities: String) async throws {
    let path = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/\(configurationName)"
    guard let configuration = try await api.get(path) else {
      throw ObjectProblem("the MutatingWebhookConfiguration \(configurationName) does not exist")
    }
    let present = configuration.json.items("webhooks")
    let wanted = present.map { webhook in
      var webhook = webhook
      var client = webhook.member("clientConfig")
      client.set("caBundle", .string(Base64.encode(Array(authorities.utf8))))
      webhook.set("clientConfig", client)
      return webhook
    }
    if wanted != present { try await api.patch(path, ["webhooks": .array(wanted)], ifVersion: configuration.version) }
  }

  private func adopt(_ certificate: String, key: String) throws {
    let isTime = state.withLock { state in
      defer { state.seen = certificate }
      return state.served != certificate && (state.context == nil || state.seen == certificate)
    }
    guard isTime else { return }
    let context = try TLSContext(.server, .init(trust: nil, certificate: CertificatePair(pem: certificate, key: key)))
    state.withLock { state in
      state.context = context
      state.served = certificate
    }
    logger.info("the webhook serves a new certificate")
  }
}
