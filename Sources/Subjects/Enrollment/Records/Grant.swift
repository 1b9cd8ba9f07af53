package import Model
package import ProconsulCA
package import ProconsulStore

/// Everything that one machine gets from the servers, except its certificate.
package struct Grant: Record {
  package var datacenterID = ""
  package var datacenter = ""
  package var domain = ""
  package var revision = ""
  /// The log index of the state from which the grant was built.
  package var index: UInt64 = 0
  package var stage = EnrollmentStage.adopting
  /// Whether the leader waits for the machine to acknowledge the revision.
  package var awaitsAcknowledgement = false
  /// The agent CAs, in PEM.
  package var authorities: [String] = []
  /// While the datacenter adopts enrollment: the CAs in the servers' files.
  package var otherAuthorities: [String] = []
  package var usesTLS = false
  /// The gossip keys. An agent in a partition gets none here, because its partition has its own key.
  package var gossip = GossipKeys()
  package var settings = AutoConfigSettings()
  package var agentToken = Secret()
  package var dnsToken = Secret()
  package var servers: [ServerAddresses] = []
  /// The CA with its key, for servers only. Servers sign their own certificates, and so can start when all certificates
  /// have expired.
  package var signer: AgentAuthority?
  /// How long the machine may be gone before the servers forget it; zero if they never do.
  package var forgetAfter = GoDuration.zero

  package var isEphemeral: Bool { forgetAfter > .zero }

  package init() {}

  /// - Parameter setup: the setup of the server that issues the grant.
  package init(
    for machine: Machine, _ enrolled: EnrolledDatacenter, _ state: StateSnapshot, _ setup: HostSetup,
    servers: [ServerAddresses]
  ) {
    datacenterID = enrolled.id
    datacenter = enrolled.name
    domain = enrolled.domain
    revision = enrolled.revision
    index = state.appliedIndex
    stage = enrolled.stage
    awaitsAcknowledgement = !enrolled.changes.isEmpty
    authorities = enrolled.trustedAuthorities
    if stage < .verifying { otherAuthorities = setup.authorities.filter { !enrolled.knownAuthorities.contains($0) } }
    usesTLS = setup.usesTLS || stage >= .verifying
    if machine.scope.isDefault { gossip = stage == .adopting ? setup.gossip : enrolled.gossip }
    settings = enrolled.settings
    agentToken = MachineToken.agent.secret(of: machine, in: state) ?? Secret()
    dnsToken = MachineToken.dns.secret(of: machine, in: state) ?? Secret()
    self.servers = servers
    signer = machine.isServer ? enrolled.authority : nil
    forgetAfter = machine.forgetAfter
  }

  /// Whether a machine should replace `held` with this grant. A server without a leader may have an older state.
  ///
  /// - Parameter isCurrent: whether the server that issued this grant had caught up with the leader.
  package func supersedes(_ held: Grant, isCurrent: Bool) -> Bool {
    datacenterID == held.datacenterID && (isCurrent || revision == held.revision || index > held.index)
  }

  package static let schema = Schema<Grant>("Grant") {
    $0.field("DatacenterID", \.datacenterID)
    $0.field("Datacenter", \.datacenter)
    $0.field("Domain", \.domain)
    $0.field("Revision", \.revision)
    $0.field("Index", \.index)
    $0.field("Stage", \.stage)
    $0.field("AwaitsAcknowledgement", \.awaitsAcknowledgement)
    $0.field("Authorities", \.authorities)
    $0.field("OtherAuthorities", \.otherAuthorities)
    $0.field("UsesTLS", \.usesTLS)
    $0.field("Gossip", \.gossip)
    $0.field("Settings", \.settings)
    $0.field("AgentToken", \.agentToken)
    $0.field("DNSToken", \.dnsToken)
    $0.field("Servers", \.servers)
    $0.field("Signer", \.signer)
    $0.field("ForgetAfter", \.forgetAfter, [.omitEmpty, .durationText])
  }
}
