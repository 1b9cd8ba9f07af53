public import Basics
import NIOCore
public import NIOSSL
import ProconsulCodec
import ProconsulSystem

/// Explains why a TLS handshake failed. The library reports that a certificate was rejected, but not why; that is derived from
/// the certificate, in the order of verification: time, names, CA.
public struct HandshakeFailure: Sendable {
  /// The name the certificate must contain: a DNS name or an IP address; "" for any.
  public var expected: String { server.accepted.first ?? "" }
  /// Seconds since 1970.
  public let now: Int
  private let server: ServerName
  private let trust: TrustStore?

  public init(expected: String, now: Int) {
    self.init(expected.isEmpty ? .any : ServerName(expected), trust: nil, now: now)
  }

  init(_ server: ServerName, trust: TrustStore?, now: Int) {
    self.server = server
    self.trust = trust
    self.now = now
  }

  /// Whether an error comes from TLS, so that `describe` should explain it.
  package static func explains(_ error: any Error) -> Bool {
    error is ConnectionFailure || error is NIOSSLError || error is NIOSSLExtraError || error is BoringSSLError
  }

  /// Explains an error for which no certificate is at hand.
  package static func describe(_ error: any Error) -> ConnectionFailure {
    HandshakeFailure(expected: "", now: 0).describe(error, certificate: nil)
  }

  /// - Parameter certificate: what the peer presented, if the handshake got that far.
  public func describe(_ error: any Error, certificate: NIOSSLCertificate?) -> ConnectionFailure {
    switch error {
    case let failure as ConnectionFailure: failure
    case let error as IOError: ConnectionFailure(.handshake, "tls: read: \(errnoText(error.errnoCode))")
    case NIOSSLError.uncleanShutdown, is ChannelError: .closed
    case let error as NIOSSLExtraError where error == .failedToValidateHostname:
      refusal(certificate) ?? Self.refused(.certificate, "names do not match")
    case NIOSSLError.handshakeFailed(let error): describe(error, certificate: certificate)
    case BoringSSLError.sslError(let stack), BoringSSLError.unknownError(let stack):
      describe(stack, certificate: certificate)
    default: ConnectionFailure(.handshake, "tls: \(error)")
    }
  }

  /// The library has only texts for its errors. They consist of its own constants, and quote nothing from the peer.
  private func describe(_ stack: NIOBoringSSLErrorStack, certificate: NIOSSLCertificate?) -> ConnectionFailure {
    let text = stack.map(\.description).joined(separator: "; ")
    if stack.contains(.eofDuringHandshake) { return .closed }
    if text.contains("CERTIFICATE_VERIFY_FAILED") {
      return refusal(certificate) ?? certificate.flatMap(chainProblem)
        ?? Self.refused(.unknownAuthority, "certificate signed by unknown authority")
    }
    if ["WRONG_VERSION_NUMBER", "HTTP_REQUEST", "UNEXPECTED_RECORD"].contains(where: text.contains) {
      return ConnectionFailure(.plaintext, "tls: first record does not look like a TLS handshake")
    }
    guard let reason = Self.reason(in: text) else { return ConnectionFailure(.handshake, "tls: \(text)") }
    let kind: ConnectionFailure.Kind = reason.contains("certificate") ? .certificate : .handshake
    for prefix in ["tlsv1 alert ", "sslv3 alert "] where reason.hasPrefix(prefix) {
      let name = String(reason.dropFirst(prefix.count))
      let alert = Self.alerts[name] ?? (kind, name)
      return ConnectionFailure(alert.kind, "remote error: tls: \(alert.text)")
    }
    return ConnectionFailure(kind, "tls: \(reason)")
  }

  /// `Error: 268436502 error:…:SSL routines:OPENSSL_internal:SSLV3_ALERT_HANDSHAKE_FAILURE at file:line`, in words.
  private static func reason(in text: String) -> String? {
    let part = text.split(separator: ":").first { $0.contains(" at ") }
    return part?.split(separator: " ").first.map { $0.lowercased().split(separator: "_").joined(separator: " ") }
  }

  /// TLS alerts (RFC 8446, section 6.2), in Consul's words.
  private static let alerts: [String: (kind: ConnectionFailure.Kind, text: String)] = [
    "protocol version": (.handshake, "protocol version not supported"),
    "unknown ca": (.distrusted, "unknown certificate authority"), "bad certificate": (.distrusted, "bad certificate"),
    "certificate unknown": (.distrusted, "unknown certificate"),
    "certificate expired": (.validity, "expired certificate"),
    "certificate revoked": (.certificate, "revoked certificate"),
  ]

  private static func refused(_ kind: ConnectionFailure.Kind, _ reason: String) -> ConnectionFailure {
    ConnectionFailure(kind, "tls: failed to verify certificate: x509: \(reason)")
  }

  /// Why a certificate is not valid for the expected peer now, regardless of its issuer; nil if it is.
  public func refusal(_ certificate: NIOSSLCertificate?) -> ConnectionFailure? {
    guard let certificate, let reason = problem(certificate) else { return nil }
    return Self.refused(timeProblem(certificate) == nil ? .certificate : .validity, reason)
  }

  /// What is wrong with a certificate's validity period or names; nil if both are fine.
  private func problem(_ certificate: NIOSSLCertificate) -> String? {
    if let problem = timeProblem(certificate) { return problem }
    let names = CertificateNames(certificate)
    if server.accepted.isEmpty || server.accepted.contains(where: names.match) { return nil }
    if IPAddress(host: expected) != nil {
      if names.addresses.isEmpty {
        return "cannot validate certificate for \(expected) because it doesn't contain any IP SANs"
      }
      return "certificate is valid for \(names.addresses.map(\.description).joined(separator: ", ")), not \(expected)"
    }
    if names.dnsNames.isEmpty {
      return
        "certificate is not valid for any names, but wanted to match \(expected); a Common Name does not count, so "
        + "issue it again with that name as a subject alternative name"
    }
    return "certificate is valid for \(names.dnsNames.joined(separator: ", ")), not \(expected)"
  }

  private func timeProblem(_ certificate: NIOSSLCertificate) -> String? {
    var expired: String { "certificate has expired or is not yet valid: current time \(moment(now))" }
    if now < certificate.notValidBefore { return "\(expired) is before \(moment(certificate.notValidBefore))" }
    if now > certificate.notValidAfter { return "\(expired) is after \(moment(certificate.notValidAfter))" }
    return nil
  }

  /// Why a server's certificate was refused although its issuer is known. The rest of the chain is not available.
  private func chainProblem(_ certificate: NIOSSLCertificate) -> ConnectionFailure? {
    guard let trust else { return nil }
    let wrongUsage = "certificate specifies an incompatible key usage"
    if certificate.fields?.allows(.server) == false { return Self.refused(.certificate, wrongUsage) }
    let problems = trust.issuers(of: certificate).map { issuer -> ConnectionFailure? in
      if issuer.fields?.isAuthority == false {
        return Self.refused(.unknownAuthority, "certificate signed by unknown authority: its issuer is not a CA")
      }
      let place = "(in the certificate of its CA)"
      if let problem = timeProblem(issuer) { return Self.refused(.validity, "\(problem) \(place)") }
      return issuer.fields?.allows(.server) == false ? Self.refused(.certificate, "\(wrongUsage) \(place)") : nil
    }
    guard problems.contains(nil) else { return problems.first ?? nil }
    guard trust.issuers(of: certificate).contains(where: certificate.isSigned) else { return nil }
    return Self.refused(
      .certificate,
      "certificate breaks a constraint of its CA, or has a key usage or a critical extension that is not supported")
  }

  private func moment(_ seconds: Int) -> Timestamp { Timestamp(unixSeconds: Int64(seconds)) }
}
