package import ProconsulCodec

/// How a connection is made.
package struct OutboundRoute: Sendable, Hashable {
  package enum Proxy: Sendable, Hashable {
    /// The proxy that `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY` select.
    case ofEnvironment
    case direct
    case server(HTTPProxy)
  }

  /// The CAs that verify the server.
  package enum Trust: Sendable, Hashable {
    case system
    /// These CA certificates (PEM).
    case authorities(String)
    /// The CA certificates in a file, or else in the files of a directory.
    case files(file: String, directory: String = "")
    case unverified
  }

  /// A client certificate.
  package enum Identity: Sendable, Hashable {
    case pem(certificate: String, key: Secret)
    case files(certificate: String, key: String)
  }

  package var proxy = Proxy.ofEnvironment
  package var trust = Trust.system
  package var identity: Identity?
  /// The name in the server's certificate, if it is not the host of the URL.
  package var serverName: String?
  /// Off by default, so that credentials go only to the host that was configured.
  package var followsRedirects = false

  package init() {}

  /// The proxy to use for a URL; nil to connect directly.
  package func proxy(for url: String, _ variables: [String: String]) throws(OutboundFailure) -> HTTPProxy? {
    switch proxy {
    case .ofEnvironment: try HTTPProxy.choose(for: url, variables)
    case .direct: nil
    case .server(let given): given
    }
  }
}
