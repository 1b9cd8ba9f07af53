import Foundation
import Model
import NIOCore
import NIOEmbedded
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulPeering
@testable import ProconsulStore
@testable import ProconsulSubjectTestSupport
@testable import ProconsulTestSupport

/// The conversation of two datacenters of Consul 1.21, with this program at one end.
@Suite(.needsRecordings) struct RecordedPeeringTests {
  private static func entries(_ name: String) throws -> [[String: Any]] {
    let data = try Data(contentsOf: Recordings.folder.appending(path: "peering/\(name).json"))
    return try #require(JSONSerialization.jsonObject(with: data) as? [[String: Any]])
  }

  private static func bytes(_ entry: [String: Any]) -> [UInt8] { Recordings.bytes(entry["hex"] as? String ?? "") }

  private static func imports(_ state: StateSnapshot, _ peer: String) -> [ImportedInstance] {
    state.serviceDump(peer: peer).value.map {
      ImportedInstance(node: $0.node.value, service: $0.service.value, checks: $0.checks.map(\.value), peer: peer)
    }
  }

  private static func replay(_ entries: [[String: Any]], in store: StateStore) throws {
    for entry in entries {
      let command = try Command(decoding: bytes(entry))
      let index = store.current.appliedIndex + 1
      let result = store.write { $0.apply(command, index: index, origin: .consul) }
      if case .failed(let reason) = result { Issue.record("\(entry["step"] ?? ""): \(reason)") }
    }
  }

  @Test(arguments: [true, false]) func theFirstStreamImportsWhatConsulImported(dials: Bool) throws {
    let (own, peer, sender) = dials ? ("west", "east", "acceptor") : ("east", "west", "dialer")
    let received = try Self.entries("conversation").filter {
      $0["conn"] as? Int == 2 && $0["kind"] as? String == "message" && $0["from"] as? String == sender
    }
    let log = try Self.entries("raft-\(own)")
    let cluster = PeeredCluster(own)
    defer { cluster.stop() }
    let link: MemoryLink
    if dials {
      cluster.dial = { _ in { _ in } }
      cluster.addPeering(peer, dials: true)
      cluster.loop.run()
      link = try #require(cluster.links.first)
    } else {
      let open = try #require(try PeerMessage(protobuf: Self.bytes(received[0])).open)
      cluster.addPeering(peer, dials: false, id: open.peeringID)
      link = cluster.accept(id: open.peeringID)
    }
    var comparedInstances = 0
    for (number, entry) in received.enumerated() {
      link.receive(Self.bytes(entry))
      let step = entry["step"] as? String
      #expect(link.status == nil && cluster.peering(peer)?.streamStatus?.problem == "", "\(step ?? "")")
      guard number + 1 == received.count || received[number + 1]["step"] as? String != step,
        let last = log.lastIndex(where: { $0["step"] as? String == step })
      else { continue }
      let consul = StateStore()
      try Self.replay(Array(log[...last]), in: consul)
      let expected = Self.imports(consul.current, peer)
      #expect(Self.imports(cluster.state, peer) == expected, "\(step ?? "")")
      #expect(cluster.state.tables.trustBundle(of: peer)?.roots == consul.current.tables.trustBundle(of: peer)?.roots)
      comparedInstances += expected.count
    }
    #expect(comparedInstances > 0)
  }

  /// The recorded logs lack the local registrations, so they are derived from the messages. What Consul leaves out is added.
  @Test func instancesAreExportedAsConsulExportedThem() throws {
    var comparedInstances = 0
    for entry in try Self.entries("conversation")
    where entry["conn"] as? Int == 2 && entry["kind"] as? String == "message" {
      guard let response = try PeerMessage(protobuf: Self.bytes(entry)).response,
        response.typeURL == ResourceType.service.url, !response.id.hasSuffix(proxySuffix)
      else { continue }
      let recorded = try InstanceList(protobuf: response.resource?.content.bytes ?? []).instances
      let store = StateStore()
      for instance in recorded.compactMap(\.instance) {
        var request = RegisterRequest()
        request.id = instance.node.value.id
        request.node = instance.node.value.node
        request.address = instance.node.value.address
        request.datacenter = instance.node.value.datacenter
        request.taggedAddresses = instance.node.value.taggedAddresses
        request.nodeMeta = instance.node.value.meta
        request.service = instance.service.value
        request.checks = instance.checks.flatMap { overall in
          [overall.value.status, "passing"].enumerated().map { number, status in
            var check = HealthCheck()
            let prefix = status == "maintenance" ? CheckID.serviceMaintenancePrefix : "\(number):"
            check.checkID = prefix + overall.value.serviceID
            check.serviceID = overall.value.serviceID
            check.status = status
            check.output = "only for the exporter"
            return check
          }
        }
        store.apply(index: store.current.appliedIndex + 1, Command(request))
      }
      let exported = InstanceList(instances: store.current.exportedInstances(of: response.id).value).protobuf()
      #expect(try InstanceList(protobuf: exported).instances == recorded, "\(entry["step"] ?? "")")
      comparedInstances += recorded.count
    }
    #expect(comparedInstances > 0)
  }

  @Test(arguments: ["east", "west"]) func theLogOfConsulEndsWithoutImports(datacenter: String) throws {
    let store = StateStore()
    try Self.replay(Self.entries("raft-\(datacenter)"), in: store)
    #expect(store.current.tables.trustBundles.count == 0)
    #expect(store.current.tables.nodes.rows.values.allSatisfy { $0.node.value.peerName.isEmpty })
  }

  @Test func aPeerCannotAddARootToTheTrustDomainOfAnother() throws {
    let bundles = try Self.entries("conversation").filter { $0["kind"] as? String == "message" }
      .compactMap { try? PeerMessage(protobuf: Self.bytes($0)).response }
      .filter { $0.typeURL == ResourceType.trustBundle.url }
      .compactMap { try? TrustBundle(protobuf: $0.resource?.content.bytes ?? []) }
    let genuine = try #require(bundles.first)
    var forged = genuine
    forged.roots += try #require(bundles.first { $0.trustDomain != genuine.trustDomain }).roots
    let cluster = PeeredCluster("dc1")
    defer { cluster.stop() }
    cluster.addPeering("first", dials: false, id: "1")
    cluster.addPeering("second", dials: false, id: "2")
    let first = cluster.accept(id: "1")
    first.receive(.resource(.trustBundle, "roots", genuine))
    cluster.accept(id: "2").receive(.resource(.trustBundle, "roots", forged))
    #expect(cluster.state.tables.trustBundle(of: "second") == nil)
    // Two datacenters of one federation learn of a new root one after the other.
    first.receive(.resource(.trustBundle, "roots", forged))
    cluster.loop.advanceTime(by: .seconds(16))
    #expect(cluster.state.tables.trustBundle(of: "second")?.roots == forged.roots)
  }
}
