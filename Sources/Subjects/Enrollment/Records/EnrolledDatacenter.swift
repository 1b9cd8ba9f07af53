package import Model
package import ProconsulCA
package import ProconsulCertificates

/// How much a datacenter relies on enrollment. Agents that are one stage apart still understand each other.
package enum EnrollmentStage: String, FieldChoice, Comparable {
  /// Agents trust the agent CA besides their own TLS settings, and the operator manages the gossip keys.
  case adopting
  /// Agents present their enrolled certificates, and get their gossip keys from the servers.
  case presenting
  /// Agents verify the servers, and encrypt the gossip that they send.
  case verifying
  /// Agents accept only enrolled certificates and encrypted gossip.
  case enforced

  package static func < (a: Self, b: Self) -> Bool { allCases.prefix { $0 != b }.contains(a) }
}

/// A change that all agents have to follow, in three steps.
package enum KeyChange: String, FieldChoice {
  case authority = "rotate-ca"
  case gossipKey = "rotate-gossip-key"
  case enforcement = "enforce"

  package static let stepCount = 3
}

package struct GossipKeys: Record {
  /// The gossip keys, in base64. Agents encrypt with the first key, and accept all of them.
  package var keys: [Secret] = []
  package var verifiesIncoming = true
  package var verifiesOutgoing = true

  package init() {}

  package static let schema = Schema<GossipKeys>("GossipKeys") {
    $0.field("Keys", \.keys)
    $0.field("VerifyIncoming", \.verifiesIncoming)
    $0.field("VerifyOutgoing", \.verifiesOutgoing)
  }
}

/// The keys and settings that the enrolled machines of a datacenter share.
package struct EnrolledDatacenter: Record {
  package var id = ""
  package var name = ""
  package var domain = ""
  /// The ID of the machine that created the datacenter, or that recovered it most recently.
  package var founder = ""
  /// A random value, which changes whenever the agents have to ask for a new `Grant`.
  package var revision = ""
  package var stage = EnrollmentStage.adopting
  /// Only servers can read the state, so this secret proves to the leader that a request comes from one.
  package var serverSecret = Secret()
  package var authority = AgentAuthority()
  /// The CA that signs after the next step of a rotation.
  var nextAuthority: AgentAuthority?
  /// The certificates of earlier CAs, the newest first.
  var formerAuthorities: [String] = []
  var trustsFormerAuthority = false
  package var gossip = GossipKeys()
  /// The change in progress, followed by the queued changes.
  package var changes: [KeyChange] = []
  /// The number of completed steps of the first change.
  var stepsTaken = 0
  package var settings = AutoConfigSettings()
  /// The `StateSnapshot.restoredAt` that the agents were told about.
  var restoredAt: UInt64 = 0
  /// The `ExtraNames` of all servers. A change makes the client agents give up those names.
  var serverNames: [String] = []
  /// The ID of the `FoundingToken` that created the datacenter; "" if there was none.
  var foundingTokenID = ""

  package init() {}

  /// A datacenter with new keys. At the stage `adopting` it has no gossip keys, since the operator still manages those.
  package init(named name: String, _ stage: EnrollmentStage, _ setup: HostSetup, now: Int64) throws(CertificatesError) {
    id = Identifier.random()
    self.name = name
    domain = setup.domain
    revision = Identifier.random()
    self.stage = stage
    serverSecret = .randomKey()
    authority = try AgentAuthority(for: name, now: now)
    settings = setup.settings
    if stage > .adopting { gossip.keys = setup.gossip.keys.isEmpty ? [.randomKey()] : setup.gossip.keys }
  }

  /// The CAs whose certificates agents accept, the signing CA first.
  var trustedAuthorities: [String] {
    let former = trustsFormerAuthority ? formerAuthorities.first : nil
    return [authority.certificate, nextAuthority?.certificate, former].compactMap(\.self)
  }

  /// The trusted CAs and the former CAs, which older join tokens pin.
  var knownAuthorities: [String] { trustedAuthorities + formerAuthorities.dropFirst(trustsFormerAuthority ? 1 : 0) }

  /// Queues a change, unless the same change is already planned.
  ///
  /// - Parameter needsNewKeys: if true, as after an expulsion, a change that has already generated its keys does not
  ///   count as planned.
  mutating func plan(_ change: KeyChange, needsNewKeys: Bool = false) {
    let sufficient = needsNewKeys && stepsTaken > 0 ? changes.dropFirst() : changes[...]
    if !sufficient.contains(change) { changes.append(change) }
  }

  /// Takes the next step of the change in progress, or ends the change after its last step. All agents must have the
  /// current revision.
  ///
  /// - Parameter ownGossip: the leader's gossip keys, which enforcement takes over.
  mutating func advance(ownGossip: GossipKeys, now: Int64) throws(CertificatesError) {
    guard let change = changes.first else { return }
    guard stepsTaken < KeyChange.stepCount else {
      changes.removeFirst()
      stepsTaken = 0
      return
    }
    switch change {
    case .authority: try advanceAuthority(now: now)
    case .gossipKey: advanceGossipKey()
    case .enforcement: advanceEnforcement(ownGossip)
    }
    stepsTaken += 1
  }

  private mutating func advanceAuthority(now: Int64) throws(CertificatesError) {
    switch stepsTaken {
    case 0: nextAuthority = try AgentAuthority(for: name, succeeding: authority, now: now)
    case 1:
      guard let next = nextAuthority.take() else { return }
      formerAuthorities = [authority.certificate] + formerAuthorities.prefix(AgentAuthority.rotationsRemembered - 1)
      trustsFormerAuthority = true
      authority = next
    default: trustsFormerAuthority = false
    }
  }

  private mutating func advanceGossipKey() {
    switch stepsTaken {
    case 0: gossip.keys.append(.randomKey())
    case 1: gossip.keys = gossip.keys.suffix(1) + gossip.keys.dropLast()
    default: gossip.keys = Array(gossip.keys.prefix(1))
    }
  }

  private mutating func advanceEnforcement(_ ownGossip: GossipKeys) {
    switch stepsTaken {
    case 0:
      stage = .presenting
      gossip = ownGossip
      guard gossip.keys.isEmpty else { return }
      gossip.keys = [.randomKey()]
      gossip.verifiesIncoming = false
      gossip.verifiesOutgoing = false
    case 1:
      stage = .verifying
      gossip.verifiesOutgoing = true
    default:
      stage = .enforced
      gossip.verifiesIncoming = true
    }
  }

  package static let schema = Schema<EnrolledDatacenter>("EnrolledDatacenter") {
    $0.field("ID", \.id)
    $0.field("Name", \.name)
    $0.field("Domain", \.domain)
    $0.field("Founder", \.founder)
    $0.field("Revision", \.revision)
    $0.field("Stage", \.stage)
    $0.field("ServerSecret", \.serverSecret)
    $0.field("Authority", \.authority)
    $0.field("NextAuthority", \.nextAuthority)
    $0.field("FormerAuthorities", \.formerAuthorities)
    $0.field("TrustsFormerAuthority", \.trustsFormerAuthority)
    $0.field("Gossip", \.gossip)
    $0.field("Changes", \.changes)
    $0.field("StepsTaken", \.stepsTaken)
    $0.field("Settings", \.settings)
    $0.field("RestoredAt", \.restoredAt)
    $0.field("ServerNames", \.serverNames, .omitEmpty)
    $0.field("FoundingTokenID", \.foundingTokenID, .omitEmpty)
  }
}
