import Model
import NIOCore
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes

/// `/v1/status/`: the Raft leader and peers.
extension Endpoints {
  static let status: [Endpoint] = [
    Endpoint(
      "/v1/status/leader", .essentialReads,
      Route(
        .get, .open, in: .datacenter, Status.leader,
        doc: .init("Returns the leader's address, or an empty string if there is none."))),
    Endpoint(
      "/v1/status/peers", .essentialReads,
      Route(.get, .open, in: .datacenter, Status.peers, doc: .init("Lists the addresses of the Raft peers."))),
  ]
}

enum Status {
  static func leader(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let datacenter = request.readOptions(exchange).datacenter
    exchange.respond(api.raft.leaderAddress(in: datacenter, on: exchange.loop)) { address in
      exchange.json { $0.string(address) }
    }
  }

  static func peers(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let datacenter = request.readOptions(exchange).datacenter
    exchange.respond(api.raft.peerAddresses(in: datacenter, on: exchange.loop)) { addresses in
      exchange.json { $0.array(addresses) { $0.string($1) } }
    }
  }
}
