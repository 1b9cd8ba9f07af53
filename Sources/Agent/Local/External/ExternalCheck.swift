import Basics
import Model
import ProconsulZlib

/// A check of a node without an agent, as an agent has to run it. The metadata and the check's id are those of Consul ESM.
struct ExternalCheck: Sendable, Equatable {
  struct ID: Hashable, Sendable {
    var node: String
    var check: String
    var scope = Scope.default
  }

  enum Work: Sendable, Equatable {
    case probe(CheckType)
    case ping(host: String)
    case unsupported(CheckKind)
  }

  static let nodeMark = "external-node"
  static let pingMark = "external-probe"
  static let pingID = "externalNodeHealth"
  private static let defaultInterval = GoDuration.seconds(30)
  /// Outputs often contain times, and each new one is a write.
  private static let outputInterval = GoDuration.minutes(1)
  /// As for the checks of an agent's own services.
  private static let deregistrationDelayMin = GoDuration.minutes(1)
  /// The supported kinds of check. Kinds that run programs are excluded, because write access to the catalog must not
  /// allow running programs on an agent. TTL checks are excluded, because a write that changes nothing leaves no trace
  /// in the catalog.
  private static let kinds: Set<CheckKind> = [.http, .tcp, .udp, .grpc, .h2ping]

  /// As in the catalog; without indexes if it is not there yet.
  var stored: HealthCheck
  var work: Work

  var id: ID { ID(node: stored.node.folded, check: stored.checkID, scope: stored.scope) }

  /// The checks that one agent runs, and the ping checks that it has to remove.
  ///
  /// - Parameter agents: the names of all live agents that run external checks.
  static func assigned(
    to agent: String, among agents: [String], nodes: [Row<Node>], checks: [Row<HealthCheck>]
  ) -> (checks: [ExternalCheck], obsolete: [HealthCheck]) {
    let checksByNode = Dictionary(grouping: checks.map(\.value), by: \.node.folded)
    var assigned: [ExternalCheck] = []
    var obsolete: [HealthCheck] = []
    for node in nodes.lazy.map(\.value) where owner(of: node.node, among: agents) == agent {
      let own = checksByNode[node.node.folded] ?? []
      assigned += own.filter { $0.checkID != pingID || !$0.scope.isDefaultNamespace }.compactMap(ExternalCheck.init)
      let ping = own.first { $0.checkID == pingID && $0.scope.isDefaultNamespace }
      if node.meta[pingMark] == "true" {
        assigned.append(ExternalCheck(stored: ping ?? newPing(of: node), work: .ping(host: node.address)))
      } else if let ping {
        obsolete.append(ping)
      }
    }
    return (assigned, obsolete)
  }

  /// Rendezvous hashing (Thaler and Ravishankar, 1998): when an agent comes or goes, only its own nodes move.
  private static func owner(of node: String, among agents: [String]) -> String? {
    let seed = UInt64(crc32_z(0, node.folded, node.folded.utf8.count)) << 32
    let scores = agents.map { agent in
      var random = SeededRandom(seed: seed | UInt64(crc32_z(0, agent, agent.utf8.count)))
      return (score: random.next(), agent: agent)
    }
    return scores.max { $0 < $1 }?.agent
  }

  private static func newPing(of node: Node) -> HealthCheck {
    var check = HealthCheck()
    check.node = node.node
    check.checkID = pingID
    check.name = "External Node Status"
    return check
  }

  /// The check to write for a result; nil if the catalog says enough already.
  func update(_ status: CheckStatus, output: String, sinceLastWrite: GoDuration?) -> HealthCheck? {
    let isOutputDue = sinceLastWrite.map { $0 >= Self.outputInterval } ?? true
    guard stored.status != status.rawValue || (stored.output != output && isOutputDue) else { return nil }
    var check = stored
    check.status = status.rawValue
    check.output = output
    return check
  }

  func deregistersService(criticalFor duration: GoDuration) -> Bool {
    let limit = stored.definition.value.deregisterCriticalServiceAfter
    return !stored.serviceID.isEmpty && limit > .zero && duration >= max(limit, Self.deregistrationDelayMin)
  }
}

extension ExternalCheck {
  /// Returns nil for a check without a definition. Something else updates such checks.
  private init?(_ check: HealthCheck) {
    let given = check.definition.value
    guard CheckKind(given.options) != nil else { return nil }
    var definition = CheckType()
    definition.options = given.options
    definition.h2pingUseTLS = given.h2pingUseTLS
    definition.outputMaxSize = Int(clamping: given.outputMaxSize)
    if definition.interval <= .zero { definition.interval = Self.defaultInterval }
    self.init(
      stored: check, work: Self.kinds.contains(definition.kind) ? .probe(definition) : .unsupported(definition.kind))
  }
}

extension ExternalCheck {
  /// Decides which catalog changes the results of one check require. Times are monotonic nanoseconds.
  struct Results: Sendable {
    enum Action: Equatable {
      case write(HealthCheck)
      case deregisterService(of: HealthCheck)
    }

    var check: ExternalCheck
    private var writtenAt: UInt64?
    private var criticalSince: UInt64?

    init(_ check: ExternalCheck) { self.check = check }

    /// - Returns: the change to make; nil if the catalog needs no update.
    mutating func record(_ status: CheckStatus, output: String, now: UInt64) -> Action? {
      func elapsed(since start: UInt64) -> GoDuration { GoDuration(nanoseconds: Int64(clamping: now - start)) }
      if status == .critical {
        // If the catalog has another status, the service has been registered again since the last failure.
        let start = check.stored.health == .critical ? criticalSince ?? now : now
        criticalSince = start
        if check.deregistersService(criticalFor: elapsed(since: start)) { return .deregisterService(of: check.stored) }
      } else {
        criticalSince = nil
      }
      guard let update = check.update(status, output: output, sinceLastWrite: writtenAt.map(elapsed)) else {
        return nil
      }
      writtenAt = now
      return .write(update)
    }
  }
}
