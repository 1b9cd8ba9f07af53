package import Model
package import ProconsulOutbound

/// Everything that providers need from the machine and the network. Calls end when their task is cancelled.
package protocol DiscoveryHost: Sendable {
  /// The environment variables.
  var variables: [String: String] { get }
  var now: Timestamp { get }

  /// The content of a file; nil if there is no such file.
  func read(_ path: String) async throws -> [UInt8]?

  /// The response, whatever its status. Redirects are not followed.
  func send(_ request: OutboundRequest) async throws(OutboundFailure) -> OutboundResponse

  /// Runs a program without a shell, with `variables` added to the environment.
  func run(_ command: [String], variables: [String: String]) async throws -> ProgramResult

  /// The SRV records of a name; empty if it has none. Throws if none of the name servers answers.
  func serviceRecords(of name: String, at nameServers: [String]) async throws -> [ServiceTarget]
}

package struct ProgramResult: Sendable {
  /// Nil after exit status 0; else such as `exit status 1`.
  var failure: String?
  var output: [UInt8]
  /// The beginning of standard error.
  var errors: [UInt8]

  package init(failure: String?, output: [UInt8], errors: [UInt8]) {
    self.failure = failure
    self.output = output
    self.errors = errors
  }
}

/// The data of an SRV record.
package struct ServiceTarget: Sendable {
  /// With a final dot.
  var host: String
  var port: Int
  /// The addresses of the host, if the response included them.
  var addresses: [String]

  package init(host: String, port: Int, addresses: [String]) {
    self.host = host
    self.port = port
    self.addresses = addresses
  }
}
