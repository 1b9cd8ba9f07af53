import Model
import ProconsulMeshRules
import ProconsulState

/// Something in log entries that servers support only from some release on. Older ones crash on such an entry, again at every
/// restart, or apply it differently.
struct LogFeature: Sendable, Hashable {
  /// Its name in messages, with an article.
  var name: String
  /// The first release of Consul that supports it; nil if none does.
  var consul: ReleaseNumber?
  /// The first release of this program that supports it.
  var own = ReleaseNumber(0, 1)

  func isKnown(to software: ServerSoftware) -> Bool {
    if let release = software.own { return release >= own }
    return consul.map { software.consul >= $0 } ?? false
  }

  /// The release that an outdated server has to be upgraded to.
  fileprivate func requirement(insteadOf software: ServerSoftware) -> String {
    if software.own == nil, let consul { return consul.description }
    return "\(Release.product) \(own)"
  }
}

/// The first supporting release of every feature. This is the only place to extend when a release logs something new. Nil
/// stands for features that all compatible servers support. Where the documentation is ambiguous, the later release is listed.
///
/// Fields that older servers ignore are not features, unless ignoring them would grant access that they deny.
extension LogFeature {
  /// By command type, without `Command.ignoreFlag`: servers skip unknown types that have the flag.
  static func command(_ type: UInt8) -> LogFeature? {
    switch type {
    case 0...9: nil
    case 11, 17...20: LogFeature(name: "an ACL token or policy", consul: ReleaseNumber(1, 4))
    // Stored as sources in the config entry of the destination.
    case 12: LogFeature(name: "an intention", consul: ReleaseNumber(1, 9))
    case 13: LogFeature(name: "a certificate authority", consul: ReleaseNumber(1, 2))
    case 21: LogFeature(name: "the index of a certificate", consul: ReleaseNumber(1, 5))
    case 22: LogFeature(name: "a config entry", consul: ReleaseNumber(1, 5))
    case 23...28: LogFeature(name: "an ACL role, auth method or binding rule", consul: ReleaseNumber(1, 5))
    case 30: LogFeature(name: "a federation state", consul: ReleaseNumber(1, 8))
    case 31: LogFeature(name: "system metadata", consul: ReleaseNumber(1, 9))
    case 35...40: LogFeature(name: "a cluster peering", consul: ReleaseNumber(1, 14))
    case 42: LogFeature(name: "a resource", consul: ReleaseNumber(1, 16))
    case 43: LogFeature(name: "a virtual address that a user chose", consul: ReleaseNumber(1, 16))
    default: LogFeature(name: "a command of type \(type)", consul: ReleaseNumber(1, 21))
    }
  }

  /// By record type of snapshots; mostly that of the corresponding command.
  static func record(_ type: UInt8) -> LogFeature? {
    switch type {
    // Legacy intentions, indexes, and the chunks of long commands.
    case 12, 16, 29: nil
    case 14, 15: command(13)
    case 32, 33: LogFeature(name: "a virtual address", consul: ReleaseNumber(1, 11))
    default: command(type)
    }
  }

  static func entry(_ kind: ConfigEntryKind) -> LogFeature {
    let consul =
      switch kind {
      case .serviceDefaults, .proxyDefaults: ReleaseNumber(1, 5)
      case .serviceRouter, .serviceSplitter, .serviceResolver: ReleaseNumber(1, 6)
      case .ingressGateway, .terminatingGateway: ReleaseNumber(1, 8)
      case .serviceIntentions: ReleaseNumber(1, 9)
      case .mesh: ReleaseNumber(1, 10)
      // Before cluster peering, only Consul Enterprise used them.
      case .exportedServices: ReleaseNumber(1, 13)
      case .apiGateway, .boundAPIGateway, .inlineCertificate, .httpRoute, .tcpRoute: ReleaseNumber(1, 15)
      case .samenessGroup, .jwtProvider: ReleaseNumber(1, 16)
      case .fileSystemCertificate: ReleaseNumber(1, 19)
      }
    return LogFeature(name: "a config entry of kind \(kind.rawValue)", consul: consul)
  }

  static func operation(_ op: ConfigEntryOp) -> LogFeature? {
    switch op {
    case .upsert, .upsertIfUnchanged, .delete: nil
    case .deleteIfUnchanged: LogFeature(name: "a conditional deletion of a config entry", consul: ReleaseNumber(1, 11))
    case .upsertStatusIfUnchanged: LogFeature(name: "the state of an API gateway", consul: ReleaseNumber(1, 15))
    }
  }

  static func operation(_ op: CARequest.Operation) -> LogFeature? {
    switch op {
    case .setRoots, .setConfiguration, .setProviderState, .deleteProviderState, .setRootsAndConfiguration: nil
    case .incrementSerial: LogFeature(name: "the serial number of a certificate", consul: ReleaseNumber(1, 7))
    }
  }

  /// In transactions, which a server without support for the verb rolls back.
  static func verb(_ verb: KVVerb) -> LogFeature? {
    switch verb {
    case .set, .cas, .lock, .unlock, .delete, .get, .deleteCAS, .deleteTree, .getTree, .checkIndex, .checkSession,
      .checkNotExists:
      nil
    case .getOrEmpty: LogFeature(name: "a transaction with \(verb.rawValue)", consul: ReleaseNumber(1, 14))
    }
  }

  /// Servers without support allow every caller that the rest of the intention allows.
  static let tokenOfCaller = LogFeature(name: "an intention that asks for a JWT", consul: ReleaseNumber(1, 16))
  /// Servers without support take the source for a local service.
  static let sourceOfPeer = LogFeature(name: "an intention for a service of a peer", consul: ReleaseNumber(1, 14))
  static let sourceOfGroup = LogFeature(name: "an intention for a sameness group", consul: ReleaseNumber(1, 16))

  /// Servers without support refuse the session of such a check, and so lack its locks.
  static let sessionCheck = LogFeature(name: "a check of type session", consul: ReleaseNumber(1, 21))
  /// `CommandOrigin.current`. Commands do not wait for it: they are logged with the origin `firstRelease` instead.
  static let rulesOfConsul = LogFeature(
    name: "a change by the rules of Consul", consul: ReleaseNumber(0, 0), own: ReleaseNumber(0, 2))

  static let all: [LogFeature] = {
    let types = 0..<Command.ignoreFlag
    var all: [LogFeature] = types.compactMap { command($0) } + types.compactMap { record($0) }
    all += ConfigEntryKind.allCases.map { entry($0) }
    all += ConfigEntryOp.allCases.compactMap { operation($0) }
    all += CARequest.Operation.allCases.compactMap { operation($0) }
    all += KVVerb.allCases.compactMap { verb($0) }
    return all + [tokenOfCaller, sourceOfPeer, sourceOfGroup, sessionCheck, rulesOfConsul]
  }()
}

extension Command {
  /// What a server must support to apply this command correctly.
  var features: [LogFeature] {
    guard type & Self.ignoreFlag == 0 else { return [] }
    // The form logged by leaders before 1.9.
    if case .intention(let request) = self, request.mutation == nil, request.intention != nil { return [] }
    var found = [LogFeature.command(type)]
    switch self {
    case .register(let request):
      if request.checks.contains(where: \.followsSession) { found.append(.sessionCheck) }
    case .configEntry(let request):
      found += request.entry.features
      found.append(ConfigEntryOp(rawValue: request.op).flatMap { LogFeature.operation($0) })
    case .intention(let request): found += request.mutation?.value?.features ?? []
    case .certificateAuthority(let request):
      found.append(CARequest.Operation(rawValue: request.op).flatMap { LogFeature.operation($0) })
    case .txn(let request):
      found += request.ops.map { $0.kv.flatMap { KVVerb(rawValue: $0.verb) }.flatMap { LogFeature.verb($0) } }
      if request.ops.contains(where: { $0.check?.value.check.followsSession == true }) { found.append(.sessionCheck) }
    default: break
    }
    return found.compactMap { $0 }
  }
}

extension ConfigEntry {
  /// What a server must support to apply this entry from the log.
  var features: [LogFeature] { [LogFeature.entry(kind)] + contentFeatures }

  /// What a server must support to restore it from a snapshot: legacy intentions also have an older form.
  var restoredFeatures: [LogFeature] {
    self.as(ServiceIntentions.self)?.isLegacy == true ? contentFeatures : features
  }

  private var contentFeatures: [LogFeature] {
    guard let intentions = self.as(ServiceIntentions.self) else { return [] }
    let own = intentions.jwt == nil ? nil : LogFeature.tokenOfCaller
    return ([own] + intentions.sources.flatMap { $0.features }).compactMap { $0 }
  }
}

extension SourceIntention {
  fileprivate var features: [LogFeature?] {
    [
      permissions.contains { $0.jwt != nil } ? LogFeature.tokenOfCaller : nil,
      peer.isEmpty ? nil : LogFeature.sourceOfPeer, samenessGroup.isEmpty ? nil : LogFeature.sourceOfGroup,
    ]
  }
}

/// Why a command cannot be logged yet: some servers are outdated.
struct OutdatedServers: Error, Equatable, CustomStringConvertible {
  var feature: LogFeature
  var servers: [ServerMember]

  /// Nil if all servers support the features.
  init?(_ features: [LogFeature], among servers: [ServerMember]) {
    for feature in features {
      let outdated = servers.filter { !feature.isKnown(to: $0.software) }
      guard !outdated.isEmpty else { continue }
      (self.feature, self.servers) = (feature, outdated)
      return
    }
    return nil
  }

  /// `an intention needs every server to run 1.9.0 or newer; server-2 runs 1.8.7`
  var description: String {
    let needed = Set(servers.map { feature.requirement(insteadOf: $0.software) }).sorted().joined(separator: " or ")
    let found = servers.map { "\($0.name) runs \($0.software)" }.joined(separator: ", ")
    return "\(feature.name) needs every server to run \(needed) or newer; \(found)"
  }
}
