import Model
package import ProconsulKernel
package import ProconsulRoutes
import ProconsulStore
import ProconsulSubjectAPI

/// The certificate authority of the mesh, and the certificates of services and agents.
package enum CASubject: Subject {
  package static let commands: [any LogCommand.Type] = [CARequest.self, CALeafRequest.self]
  package static let queries: [any ReadQuery.Type] = [ConnectCARoots.self, ConnectCAConfigurationGet.self]
  package static let writes: [any WriteRequest.Type] = [
    ConnectCAConfigurationSet.self, ConnectCASign.self, ConnectCASignIntermediate.self, ConnectCARotate.self,
  ]
  package static let endpoints = Endpoints.certificateAuthority

  package static let snapshotSections = [
    SnapshotSection(
      SnapshotRecord.caRoot, of: CARoot.self, feature: .certificateAuthority, indexes: [IndexName.caRoots]
    ) { tables, writer in
      try writer.add(rows: tables.caRoots)
    } restore: { root, transaction in
      transaction.restore(root)
    },
    SnapshotSection(
      SnapshotRecord.caProviderState, of: CAProviderState.self, feature: .certificateAuthority,
      indexes: [IndexName.caProvider]
    ) { tables, writer in
      try writer.add(rows: tables.caProviderStates.sorted { $0.key < $1.key }.map(\.value))
    } restore: { state, transaction in
      transaction.restore(state)
    },
    SnapshotSection(SnapshotRecord.caConfiguration, of: CAConfiguration.self, feature: .certificateAuthority) {
      tables, writer in
      if let row = tables.caConfiguration { try writer.add(rows: [row]) }
    } restore: { configuration, transaction in
      transaction.tables.caConfiguration = Row(configuration)
    },
  ]

  package static func addLeaderTasks(to leader: inout LeaderContext) {
    guard let settings = leader.components[AuthoritySettings.self] else { return }
    let task = CALeaderTask(settings, leader)
    leader.add(task)
    leader.components[CAManager.self] = task.manager
  }
}

/// Runs the CA while this server leads.
private final class CALeaderTask: LeaderTask {
  let manager: CAManager
  /// Nil in the primary datacenter.
  private let replication: (link: PrimaryLink, rounds: ReplicationRounds)?
  private let proposals: LeaderProposals

  init(_ settings: AuthoritySettings, _ leader: LeaderContext) {
    let proposals = leader.proposals
    self.proposals = proposals
    replication = leader.secondary.map { secondary in
      let rounds = ReplicationRounds(
        secondary, of: "ca-roots", in: .default,
        failure: "failed to follow the certificate authority of the primary datacenter",
        logger: leader.logger)
      return (PrimaryLink(secondary: secondary, loop: leader.loop), rounds)
    }
    manager = CAManager(
      settings, datacenter: leader.datacenter, store: leader.store, loop: leader.loop, logger: leader.logger,
      link: replication?.link, obstacle: { proposals.obstacle(to: $0) }, propose: { proposals.propose($0, $1) })
  }

  func startLeading() {
    // The CA needs several commands, each waiting for the previous one.
    guard proposals.canPropose(Command(CARequest(.incrementSerial))) else { return }
    manager.startLeading()
    guard let (link, rounds) = replication else { return }
    // A round ends after ten minutes at the latest, so the intermediate certificate is checked that often.
    rounds.start { [manager] (index, _) async throws(ServerError) in
      let answer = try await link.roots(after: index)
      try await manager.follow(answer.value)
      return answer.index
    }
  }

  func stopLeading() {
    manager.stopLeading()
    replication?.rounds.stop()
  }
}

extension WriteContext {
  /// Nil on servers without a service mesh.
  var authority: (any CertificateSigner)? { components[CAManager.self] }
  /// Nil on servers without `auto_config`.
  var autoConfiguration: AutoConfigService? { components[AutoConfigService.self] }
}

extension SnapshotRecord {
  static let caRoot: UInt8 = 13
  static let caProviderState: UInt8 = 14
  static let caConfiguration: UInt8 = 15
}
