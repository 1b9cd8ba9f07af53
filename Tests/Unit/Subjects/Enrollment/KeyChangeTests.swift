import Basics
import Model
import ProconsulCertificates
import ProconsulTestSeed
import Testing

@testable import ProconsulEnrollment

@Suite struct KeyChangeTests {
  /// Whether an agent with the keys of `receiver` accepts what one with those of `sender` sends.
  private func understands(_ receiver: EnrolledDatacenter, _ sender: EnrolledDatacenter) -> Bool {
    let key = sender.gossip.verifiesOutgoing ? sender.gossip.keys.first : nil
    let acceptsPlaintext = receiver.gossip.keys.isEmpty || !receiver.gossip.verifiesIncoming
    return receiver.trustedAuthorities.contains(sender.authority.certificate)
      && key.map(receiver.gossip.keys.contains) ?? acceptsPlaintext
  }

  @Test(arguments: [EnrollmentStage.adopting, .enforced])
  func agentsOneStepApartUnderstandEachOtherAndAnExpelledMachineIsLeftBehind(stage: EnrollmentStage) throws {
    var random = SeededRandom(seed: TestSeed.value)
    var enrolled = try EnrolledDatacenter(stage)
    if stage == .adopting { enrolled.plan(.enforcement) }
    var stolen: [EnrolledDatacenter] = []
    var steps = 0
    while steps < 60 || !enrolled.changes.isEmpty {
      steps += 1
      if steps < 60, Int.random(in: 0..<4, using: &random) == 0 {
        let isExpulsion = Bool.random(using: &random)
        if isExpulsion { stolen.append(enrolled) }
        for change in [KeyChange.gossipKey, .authority] where isExpulsion || Bool.random(using: &random) {
          enrolled.plan(change, needsNewKeys: isExpulsion)
        }
      }
      let before = enrolled
      try enrolled.advance(ownGossip: GossipKeys(), now: EnrolledDatacenter.creation)
      #expect(understands(before, enrolled) && understands(enrolled, before), "seed \(TestSeed.value), step \(steps)")
      #expect(enrolled.changes.count <= 4)
    }
    #expect(enrolled.stage == .enforced && enrolled.gossip.keys.count == 1 && enrolled.trustedAuthorities.count == 1)
    for known in stolen {
      #expect(!known.gossip.keys.contains(enrolled.gossip.keys[0]))
      #expect(!known.trustedAuthorities.contains(enrolled.authority.certificate))
    }
  }

  @Test(arguments: [(0, true), (10, true), (11, false)])
  func aJoinTokenFindsItsCAAfterUpToTenRotations(rotations: Int, isFound: Bool) throws {
    var enrolled = try EnrolledDatacenter(.enforced)
    let token = try JoinToken(for: JoinTokenRecord(), enrolled, servers: ["192.0.2.1:8300"])
    for _ in 0..<rotations {
      enrolled.plan(.authority)
      while !enrolled.changes.isEmpty {
        try enrolled.advance(ownGossip: GossipKeys(), now: EnrolledDatacenter.creation)
      }
    }
    #expect(token.pinned(among: enrolled.knownAuthorities).count == (isFound ? 1 : 0))
    #expect(enrolled.authority.crossCertificates.count == min(rotations, 10))
  }

  @Test func aJoinTokenIsReadBackAndEachOfItsBeginningsIsCutOff() throws {
    var record = JoinTokenRecord()
    record.node = "web-1"
    record.partition = "blue"
    record.expiresAt = Timestamp(unixSeconds: EnrolledDatacenter.creation)
    let token = try JoinToken(
      for: record, EnrolledDatacenter(.enforced), servers: ["192.0.2.1:8300", "[fd00::1]:8300"])
    let text = token.text.revealed
    #expect(try JoinToken(" \(text.prefix(50))\n\(text.dropFirst(50))\r\n") == token)
    for length in "join1".count..<text.count {
      #expect(throws: JoinToken.Problem.cutOff) { try JoinToken(String(text.prefix(length))) }
    }
    #expect(throws: JoinToken.Problem.damaged) { try JoinToken(text + "0") }
    #expect(throws: JoinToken.Problem.notAToken) { try JoinToken("") }
  }

  @Test(arguments: ["web", "server", "server.dc1.consul", "x.server"])
  func noNameGivesAClientTheCertificateOfAServer(node: String) {
    let names = Machine(node).certificateNames(datacenter: "dc1", domain: "consul", address: "192.0.2.1").dnsNames
    #expect(!names.contains { $0.hasPrefix("server.") || $0.hasSuffix(".server.dc1.consul") }, "\(names)")
  }
}
