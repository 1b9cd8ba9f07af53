import Model
import NIOSSL
import TransportSecurity

/// The certificate chain and private key of a Secret, verified to be usable by a gateway.
struct ListenerCertificate: Sendable, Equatable {
  /// The chain and the key are both Base64-encoded PEM, as in the Secret.
  let chain: String
  let key: Secret

  /// The size of the chain and the key in bytes, after decoding.
  var size: Int { (chain.utf8.count + key.revealed.utf8.count) / 4 * 3 }
}

extension ListenerCertificate {
  /// Verifies the Secret by loading it with the TLS library that the gateways use.
  ///
  /// - Throws: a reason that is phrased to follow the name of the Secret.
  init(_ secret: KubernetesObject) throws(ObjectProblem) {
    let data = secret.json.member("data")
    self.init(chain: data.text("tls.crt"), key: Secret(data.text("tls.key")))
    guard !chain.isEmpty, let certificates = try? NIOSSLCertificate.fromPEMBytes(Base64.decode(chain).get()),
      !certificates.isEmpty
    else { throw ObjectProblem("has no PEM certificate in tls.crt") }
    guard !key.revealed.isEmpty,
      let parsed = try? NIOSSLPrivateKey(bytes: Base64.decode(key.revealed).get(), format: .pem)
    else { throw ObjectProblem("has no unencrypted PEM key in tls.key") }
    guard CertificatePair(chain: certificates, key: parsed).isUsable else {
      throw ObjectProblem("has a key in tls.key that does not belong to the certificate in tls.crt")
    }
  }
}
