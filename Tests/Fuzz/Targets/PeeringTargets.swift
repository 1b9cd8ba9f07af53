import Basics
import Model
@testable import ProconsulGRPC
@testable import ProconsulPeering
import ProconsulSubjectAPI

@testable import ProconsulDataPlane
@testable import ProconsulKernel
@testable import ProconsulSubjectTestSupport

/// The JSON inside a peering token. What is accepted can be dialed, and is read back unchanged.
struct PeeringTokenTarget: FuzzTarget {
  let name = "peering-token"
  let tokens = ["\"CA\"", "\"ManualServerAddresses\"", "\"Remote\"", "\"Locality\"", "null", ":0", "[::1]:1"]

  var corpus: [[UInt8]] {
    var token = PeeringToken()
    token.serverAddresses = ["192.0.2.1:8503", "gateway.example:443"]
    token.peerID = "accepted"
    token.secret = Secret("secret")
    return [Array(token.json.utf8)]
  }

  func take(_ input: [UInt8]) throws(BrokenPromise) -> Outcome {
    let token: PeeringToken
    do throws(ServerError) {
      token = try PeeringToken(text: Secret(Base64.encode(input)))
    } catch {
      return .refused(by: error)
    }
    guard (try? PeeringToken(text: token.text)) == token else { throw BrokenPromise(what: "it is read back changed") }
    if token.peerID.isEmpty { throw BrokenPromise(what: "it names no peering") }
    return .accepted("a token")
  }
}

/// What a peer sends on an open stream: messages, each after two bytes of length. Nothing local changes, and nothing is
/// logged that cannot be applied.
struct PeerStreamTarget: FuzzTarget {
  let name = "peer-stream"
  let tokens = [ResourceType.service, .serviceList, .trustBundle, .serverAddresses].map(\.url) + ["-sidecar-proxy"]

  var corpus: [[UInt8]] {
    let moved = PeerMessage.web { node, _, _ in node.node = "n2" }
    let subscription = PeerMessage(request: .init(typeURL: ResourceType.service.url))
    let list = PeerMessage.resource(.serviceList, "list", NameList(names: ["db"]))
    return [[.web(), moved], [subscription, .web(), list]].map { messages in
      messages.map { $0.protobuf() }.flatMap { [UInt8($0.count >> 8), UInt8($0.count & 0xff)] + $0 }
    }
  }

  func take(_ input: [UInt8]) throws(BrokenPromise) -> Outcome {
    let cluster = PeeredCluster("east")
    defer { cluster.stop() }
    cluster.addPeering("west", dials: false)
    cluster.register("web", id: "web-1", node: "n1")
    cluster.export(["*"], to: "west")
    let local = cluster.instances()
    let link = cluster.accept()
    var rest = input[...]
    while link.status == nil, let high = rest.popFirst(), let low = rest.popFirst() {
      let length = Int(high) << 8 | Int(low)
      link.receive(Array(rest.prefix(length)))
      rest = rest.dropFirst(length)
    }
    if cluster.instances() != local { throw BrokenPromise(what: "a local instance has changed") }
    if cluster.failedCommands > 0 { throw BrokenPromise(what: "a logged command has failed") }
    if let status = link.status { return .refused("\(status.code)") }
    return .accepted("\(min(cluster.instances(peer: "west").count, 3)) imported")
  }
}

/// The names that a peer's CA puts into a certificate cannot change whom a gateway's header names.
struct ForwardedCallerTarget: FuzzTarget {
  private static let caller = "spiffe://west.consul/ns/default/dc/west/svc/web"

  let name = "forwarded-caller"
  let tokens = [";URI=", "spiffe://north.consul/ns/default/dc/north/svc/web", "\"", "\\", ",", ";DNS="]
  var corpus: [[UInt8]] { [Array("web.example".utf8)] }

  /// Envoy escapes the quotes of a subject, and copies DNS names as they are.
  func take(_ input: [UInt8]) throws(BrokenPromise) -> Outcome {
    let text = String(decoding: input, as: UTF8.self)
    let header = "By=gateway;Subject=\(text.goQuoted);URI=\(Self.caller);DNS=\(text)"
    guard let named = PeerIdentity(forwardedIn: header) else { return .accepted("nobody") }
    if named.uri != Self.caller { throw BrokenPromise(what: "\(header) names \(named.uri)") }
    return .accepted("the caller")
  }
}
