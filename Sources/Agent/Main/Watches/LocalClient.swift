import Basics
import ConsulClient
import NIOSSL
import ProconsulAgentConfiguration
import TransportSecurity

extension RuntimeConfiguration {
  /// What calls the agent's own API, as the start of a sentence.
  enum LocalCaller: String {
    case watches = "watches need"
    case remoteExec = "remote exec needs"
  }

  func localAccess(for caller: LocalCaller) throws(AgentError) -> ClientConfiguration {
    guard let access = localClientConfiguration else {
      throw .configuration("\(caller.rawValue) the HTTP API, which is disabled")
    }
    return access
  }

  /// The client configuration for the agent's own API; nil if it is disabled. Uses HTTPS only if HTTP is disabled.
  var localClientConfiguration: ClientConfiguration? {
    if let address = addresses.http.first { return ClientConfiguration(address: own(address, isSecure: false)) }
    guard let address = addresses.https.first else { return nil }
    var access = ClientConfiguration(address: own(address, isSecure: true))
    let it = tls.https
    func given(_ text: String) -> String? { text.isEmpty ? nil : text }
    access.tls.authorityFile = given(it.caFile)
    access.tls.authorityDirectory = given(it.caPath)
    // Without configured CAs, the agent trusts its own certificate.
    if !it.hasAuthority { access.tls.authorityFile = given(it.certFile) }
    if it.hasCertificate {
      access.tls.certificateFile = it.certFile
      access.tls.keyFile = it.keyFile
    }
    // The certificate may not include this address, but the agent knows which names it does include.
    if let certificate = try? PEMFiles.certificates(it.certFile).first {
      access.tls.serverName = CertificateNames(certificate).dnsNames.first { !$0.contains("*") }
    }
    return access
  }

  private func own(_ address: ListenAddress, isSecure: Bool) -> AgentAddress {
    switch address {
    case .unix(let path): return AgentAddress(endpoint: .unixSocket(path), isSecure: isSecure)
    case .ip(let ip, let port):
      let host = ip.description
      // An agent that listens on all addresses also listens on loopback.
      let here = ["0.0.0.0": "127.0.0.1", "::": "::1"]
      return AgentAddress(endpoint: .host(here[host] ?? host, port: port), isSecure: isSecure)
    }
  }
}
