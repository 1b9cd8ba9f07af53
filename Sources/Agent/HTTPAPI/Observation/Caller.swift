import ProconsulHTTPServer

/// One client's use of one route: what is counted, and what gets a fair share under overload. Programs on the agent's own machine
/// share an address, so the token and the route tell them apart.
struct Caller: Hashable, Sendable {
  let address: String
  let token: String
  let method: HTTPMethod
  /// The path of the endpoint.
  let route: String
}
