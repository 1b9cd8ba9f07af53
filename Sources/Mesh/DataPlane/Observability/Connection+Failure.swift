import Basics
import NIOSSL
import TransportSecurity

extension Connection {
  /// Why the handshake has failed, for a log. The errors of the TLS library name files of its source code instead.
  var failureText: String {
    guard let error else { return "closed" }
    let failure = HandshakeFailure.describe(error)
    // The library does not hand out a certificate that it has refused, so the two causes cannot be told apart.
    if failure.kind == .unknownAuthority {
      return "tls: failed to verify certificate: x509: certificate expired or signed by an unknown authority"
    }
    // OpenSSL sends its alert unencrypted when it rejects a certificate in TLS 1.3. The library has only a text for that.
    let isRejection = "\(error)".contains("BAD_PACKET_LENGTH")
    return "\(failure)" + (isRejection ? "; the other side may not trust this proxy's certificate" : "")
  }
}
