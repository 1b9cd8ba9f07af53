package import ProconsulKernel
package import Model

/// What is wrong with a datacenter, and what to do about it.
package struct Diagnosis: Record {
  /// The status of the worst finding, as a health check has it: `unknown` counts as a warning.
  package var status = Finding.Status.unknown
  /// The worst first.
  package var findings: [Finding] = []

  package init() {}

  package init(_ findings: [Finding]) {
    self.findings = Finding.Status.allCases.reversed().flatMap { status in findings.filter { $0.status == status } }
    let worst = self.findings.first?.status ?? .passing
    status = worst == .unknown ? .warning : worst
  }

  package static let schema = Schema<Diagnosis>("Diagnosis") {
    $0.field("Status", \.status)
    $0.field("Findings", \.findings, .neverNil)
  }
}

/// The health data that only an agent itself can report. Counts and times cover the last minute.
package struct ServerStats: Record {
  package static let method = "Operator.Vitals"

  package var time = Timestamp()
  /// The RPC address of this server's leader, which may be itself; "" if there is none.
  package var leader = ""
  /// The RPC addresses of the voters.
  package var voters: [String] = []
  package var lastIndex: UInt64 = 0
  /// It has lost entries that it had acknowledged, and does not vote.
  package var isIncomplete = false
  /// Names the log entries of which it has found no intact copy on any server; "" if there are none.
  package var lostEntries = ""
  /// The voters at whose address a server with another ID runs, as `NAME had the ID …`.
  package var votersWithNewIDs: [String] = []
  /// Seconds since it was last caught up with a leader.
  package var lastContact = 0.0
  /// It has not caught up with any leader since it started, so `lastContact` says nothing.
  package var hasNeverCaughtUp = false
  /// On the leader, the RPC addresses of the servers whose logs do not keep up, by autopilot's rule.
  package var serversBehind: [String] = []
  /// The Raft operation that is stalled (`RaftStall.Work`), and for how many seconds; "" if none is.
  package var stalledWork = ""
  package var stalledFor = 0.0
  /// The tables in which this server differs from the majority of the servers.
  package var differingTables: [String] = []
  /// On the leader, the tables in which the servers differ without a majority.
  package var disputedTables: [String] = []
  /// Milliseconds per synced write of the log; 0 without writes.
  package var diskWriteMean = 0.0
  package var diskWriteMax = 0.0
  /// The size of the data directory's file system; 0 without a data directory.
  package var diskBytes: UInt64 = 0
  package var diskBytesFree: UInt64 = 0
  package var descriptors = 0
  package var descriptorLimit = 0
  /// Unset if there is no such certificate.
  package var certificateExpiry = Timestamp()
  package var agentAuthorityExpiry = Timestamp()
  /// Why servers with the same TLS files would reject this agent's certificate; "" if they accept it.
  package var certificateRefusal = ""
  /// On the leader, the nodes whose agents were denied a registration.
  package var blockedNodes: [String] = []
  /// The status of namespaces and partitions; nil while the datacenter has only the default namespace.
  package var tenancy: TenancyStatus?
  package var rootExpiry = Timestamp()
  /// Unset until the renewal of the intermediate is overdue.
  package var signingExpiry = Timestamp()
  package var refusedRequests = 0
  package var slowRequests = 0
  package var droppedAuditEvents = 0
  package var droppedLogLines = 0
  /// The busiest callers of the last ten seconds.
  package var busiest: [BusyCaller] = []
  package var throttles: [Throttle] = []
  /// What the agent has found itself, such as a failing backup or, on the leader, stale entries of the catalog.
  package var findings: [Finding] = []
  package var callers = CallerObservations()
  /// The primary datacenter, if this server is in a secondary one; otherwise "".
  package var primaryDatacenter = ""
  /// In the primary datacenter, the datacenters that replicate from it.
  package var secondaries: [String] = []
  /// On the leader of a secondary datacenter, why replication keeps failing.
  package var replicationFailures: [String] = []

  package init() {}

  package static let schema = Schema<ServerStats>("Vitals") {
    $0.field("Time", \.time)
    $0.field("Leader", \.leader)
    $0.field("Voters", \.voters)
    $0.field("LastIndex", \.lastIndex)
    $0.field("Incomplete", \.isIncomplete)
    $0.field("LostEntries", \.lostEntries, [.omitEmpty, .omitEmptyOnWire])
    $0.field("VotersWithNewIDs", \.votersWithNewIDs, [.omitEmpty, .omitEmptyOnWire])
    $0.field("LastContact", \.lastContact)
    $0.field("NeverCaughtUp", \.hasNeverCaughtUp, [.omitEmpty, .omitEmptyOnWire])
    $0.field("ServersBehind", \.serversBehind, [.omitEmpty, .omitEmptyOnWire])
    $0.field("StalledWork", \.stalledWork)
    $0.field("StalledFor", \.stalledFor)
    $0.field("DifferingTables", \.differingTables)
    $0.field("DisputedTables", \.disputedTables)
    $0.field("DiskWriteMean", \.diskWriteMean)
    $0.field("DiskWriteMax", \.diskWriteMax)
    $0.field("DiskBytes", \.diskBytes)
    $0.field("DiskBytesFree", \.diskBytesFree)
    $0.field("Descriptors", \.descriptors)
    $0.field("DescriptorLimit", \.descriptorLimit)
    $0.field("CertificateExpiry", \.certificateExpiry)
    $0.field("AgentAuthorityExpiry", \.agentAuthorityExpiry)
    $0.field("CertificateRefusal", \.certificateRefusal)
    $0.field("BlockedNodes", \.blockedNodes)
    $0.field("Tenancy", \.tenancy, [.omitEmpty, .omitEmptyOnWire])
    $0.field("RootExpiry", \.rootExpiry)
    $0.field("SigningExpiry", \.signingExpiry)
    $0.field("RefusedRequests", \.refusedRequests)
    $0.field("SlowRequests", \.slowRequests)
    $0.field("DroppedAuditEvents", \.droppedAuditEvents)
    $0.field("DroppedLogLines", \.droppedLogLines)
    $0.field("Busiest", \.busiest)
    $0.field("Throttles", \.throttles)
    $0.field("Findings", \.findings, [.omitEmpty, .omitEmptyOnWire])
    $0.field("Callers", \.callers)
    $0.field("PrimaryDatacenter", \.primaryDatacenter, [.omitEmpty, .omitEmptyOnWire])
    $0.field("Secondaries", \.secondaries, [.omitEmpty, .omitEmptyOnWire])
    $0.field("ReplicationFailures", \.replicationFailures, [.omitEmpty, .omitEmptyOnWire])
  }
}

/// What an agent has observed about the agents that connect to it, or ought to.
package struct CallerObservations: Record {
  /// The addresses whose handshakes or gossip keep failing.
  package var refused: [AgentProblem] = []
  /// The live client agents that do not answer roll calls, and have long had no connection from their address.
  package var absent: [String] = []
  /// Those whose absence NAT does not explain.
  package var lost: [String] = []

  package init() {}

  package static let schema = Schema<CallerObservations>("CallerObservations") {
    $0.field("Refused", \.refused)
    $0.field("Absent", \.absent)
    $0.field("Lost", \.lost)
  }
}
