import ProconsulHTTPServer

/// One client's use of one route: what is counted, and what gets a fair share under overload. Programs on the agent's own machine
/// share an address, so the token and the route tell them apart.
package struct Caller: Hashable, Sendable {
  package let address: String
  package let token: String
  package let method: HTTPMethod
  /// The path of the endpoint.
  package let route: String
}
