import NIOCore
import ProconsulDNS
import ProconsulHTTPServer
import ProconsulSystem

// Reports sockets that cannot be opened in the same way for all listeners.

extension Agent {
  /// - Throws: `AgentError.listen` for an address that cannot be bound.
  func listen(_ http: HTTPServer, _ listeners: [HTTPListener]) async throws -> HTTPServer.Listening {
    do {
      return try await http.start(listeners)
    } catch let error as HTTPListenError {
      let (what, name) = error.isSecure ? ("HTTPS", "https") : ("HTTP", "http")
      switch error.address {
      case .tcp(let host, let port):
        let address = host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
        throw AgentError.listen(what: what, address: address, option: "ports.\(name)", error.cause)
      case .unix(let path, _):
        throw AgentError.listen(what: what, address: path, option: "addresses.\(name)", error.cause)
      }
    }
  }

  /// - Throws: `AgentError.listen` for an address that cannot be bound.
  func startDNS() async throws {
    do {
      try await dns?.start()
    } catch DNSServerError.bind(let address, _, let reason) {
      throw AgentError.listen(what: "DNS", address: address, option: "ports.dns", reason: reason)
    }
  }
}

extension AgentError {
  static func listen(what: String, address: String, option: String, _ error: any Error) -> AgentError {
    let reason = systemMessage(of: error)
    return .listen(what: what, address: address, option: option, reason: reason)
  }
}
