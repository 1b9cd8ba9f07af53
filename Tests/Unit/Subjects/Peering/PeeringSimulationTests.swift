import Basics
import Model
import NIOCore
import NIOEmbedded
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulPeering
@testable import ProconsulStore
@testable import ProconsulSubjectTestSupport

/// Two clusters with a stream between them, on simulated time.
@Suite struct PeeringSimulationTests {
  private let loop = EmbeddedEventLoop()
  private let east: PeeredCluster
  private let west: PeeredCluster

  init() {
    east = PeeredCluster("east", on: loop)
    west = PeeredCluster("west", on: loop)
    west.dial = { [east] in east.manager.accept($0) }
    east.addPeering("west", dials: false)
    west.addPeering("east", dials: true)
  }

  private func stop() {
    east.stop()
    west.stop()
    loop.advanceTime(by: .seconds(20))
  }

  @Test(arguments: importSeeds)
  func importsEndUpEqualToExportsWhateverFails(seed: UInt64) {
    defer { stop() }
    var random = SeededRandom(seed: seed)
    let names = ["a", "b", "c", "d"]
    let sides = [(cluster: east, peer: "west"), (cluster: west, peer: "east")]
    var exported: [[String]] = [[], []]
    var losses = SeededRandom(seed: seed)
    for side in sides { side.cluster.losesCommand = { Int.random(in: 0..<40, using: &losses) == 0 } }
    for _ in 0..<200 {
      let side = Int.random(in: 0...1, using: &random)
      let (cluster, peer) = sides[side]
      let node = "n\(Int.random(in: 0..<4, using: &random))"
      // Few ids, so that instances also move from one service to another.
      let id = "i\(Int.random(in: 0..<4, using: &random))"
      switch Int.random(in: 0..<20, using: &random) {
      case 0..<10:
        cluster.register(
          names.randomElement(using: &random)!, id: id, node: node,
          address: "192.0.2.\(Int.random(in: 1...2, using: &random))",
          status: ["passing", "warning", "critical"].randomElement(using: &random)!)
      case 10..<14:
        var request = DeregisterRequest(importedNode: node, peer: "")
        if Bool.random(using: &random) { request.serviceID = id }
        cluster.apply(Command(request))
      case 14..<17:
        exported[side] = (names + ["*"]).filter { _ in Int.random(in: 0..<3, using: &random) == 0 }
        cluster.export(exported[side], to: peer)
      case 17: west.links.forEach { $0.cut() }
      case 18: cluster.manager.stateReplaced()
      default:
        cluster.manager.stopLeading()
        cluster.manager.startLeading()
      }
      loop.advanceTime(by: .milliseconds([0, 0, 1, 3, 500].randomElement(using: &random)!))
    }
    for side in sides { side.cluster.losesCommand = { false } }
    loop.advanceTime(by: .seconds(70))
    for (side, (cluster, peer)) in sides.enumerated() {
      let (other, name) = sides[1 - side]
      let wanted = cluster.instances { exported[side].contains($0) || exported[side].contains("*") }
      #expect(other.instances(peer: name) == wanted)
      #expect(other.state.nodes(peer: name).value.count == Set(wanted.map { $0.split(separator: " ")[2] }).count)
      #expect(cluster.peering(peer)?.state == .active && cluster.failedCommands == 0)
    }
  }

  @Test func aChangedInstanceCostsOneCommandAndANewStreamNone() {
    defer { stop() }
    for number in 0..<300 { east.register("web", id: "web-\(number)", node: "n\(number % 7)") }
    east.export(["web"], to: "west")
    loop.advanceTime(by: .seconds(3))
    #expect(west.logged.count == 300)
    east.register("web", id: "web-7", node: "n0", status: "critical")
    loop.advanceTime(by: .seconds(1))
    #expect(west.logged.count == 301)
    west.links.forEach { $0.cut() }
    loop.advanceTime(by: .seconds(1))
    #expect(west.logged.count == 301 && west.peering("east")?.state == .active)
  }

  @Test(arguments: [true, false]) func deletingRemovesTheImportsOnBothSides(atDialer: Bool) throws {
    defer { stop() }
    for (cluster, peer) in [(east, "west"), (west, "east")] {
      cluster.register("web", id: "web", node: "n1")
      cluster.export(["web"], to: peer)
    }
    loop.advanceTime(by: .seconds(1))
    #expect(east.instances(peer: "west").count == 1 && west.instances(peer: "east").count == 1)
    let (deleting, name, other, otherName) = atDialer ? (west, "east", east, "west") : (east, "west", west, "east")
    var peering = try #require(deleting.state.tables.peering(named: name))
    peering.state = .deleting
    peering.deletedAt = Timestamp(unixSeconds: 1)
    deleting.apply(Command(PeeringCommand.write(peering, nil)))
    loop.advanceTime(by: .seconds(1))
    #expect(deleting.peering(name) == nil && other.peering(otherName)?.state == .terminated)
    #expect(east.state.nodes(peer: "west").value.isEmpty && west.state.nodes(peer: "east").value.isEmpty)
    #expect(east.instances().count == 1 && west.instances().count == 1)
  }

  @Test func aServerThatNeverAnswersIsLeftAfterOneHeartbeatInterval() {
    defer { stop() }
    let dial = west.dial
    west.dial = { _ in { _ in } }
    loop.advanceTime(by: .seconds(1))
    west.dial = dial
    loop.advanceTime(by: .seconds(15))
    #expect(west.peering("east")?.state == .active)
  }

  @Test func aSilentPeerIsGivenUpAndFoundAgain() {
    defer { stop() }
    loop.advanceTime(by: .seconds(1))
    let dial = west.dial.take()
    for link in west.links { link.isRead = false }
    loop.advanceTime(by: .seconds(140))
    #expect(west.peering("east")?.streamStatus?.problem == "192.0.2.1:8503: connection refused")
    #expect(east.peering("west")?.state == .failing)
    west.dial = dial
    loop.advanceTime(by: .seconds(9))
    #expect(west.peering("east")?.state == .active && east.peering("west")?.state == .active)
  }
}

// The sanitizer makes each seed many times slower. `make test` runs them all.
#if SANITIZED
  private let importSeeds: Range<UInt64> = 0..<4
#else
  private let importSeeds: Range<UInt64> = 0..<40
#endif
