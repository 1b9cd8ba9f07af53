import Model

/// What is wrong with a datacenter, and what to do about it.
package struct Diagnosis: Record {
  /// From best to worst; the position is the exit code of a health check.
  package enum Status: String, CaseIterable, Sendable {
    case passing, warning, critical
  }

  package struct Finding: Record {
    /// What was examined: `leader`, `disk`, …
    package var check = ""
    package var status = ""
    package var text = ""
    package var remedy = ""

    package init() {}

    package init(_ check: String, _ status: Status, _ text: String, remedy: String = "") {
      (self.check, self.status, self.text, self.remedy) = (check, status.rawValue, text, remedy)
    }

    package static let schema = Schema<Finding>("Finding") {
      $0.field("Check", \.check)
      $0.field("Status", \.status)
      $0.field("Finding", \.text)
      $0.field("Remedy", \.remedy, .omitEmpty)
    }
  }

  /// That of the worst finding.
  package var status = ""
  /// The worst first.
  package var findings: [Finding] = []

  package init() {}

  package init(_ findings: [Finding]) {
    self.findings = Status.allCases.reversed().flatMap { status in findings.filter { $0.status == status.rawValue } }
    status = self.findings.first?.status ?? Status.passing.rawValue
  }

  package static let schema = Schema<Diagnosis>("Diagnosis") {
    $0.field("Status", \.status)
    $0.field("Findings", \.findings, .neverNil)
  }
}

/// What only an agent itself can tell about its health. Counts and times are those of the last minute.
package struct Vitals: Record {
  package static let method = "Operator.Vitals"

  package var time = Timestamp()
  /// The server port of the leader that this server follows, or its own; "" if there is none.
  package var leader = ""
  /// The server ports of the voters.
  package var voters: [String] = []
  package var lastIndex: UInt64 = 0
  /// It has lost entries that it had acknowledged, and does not vote.
  package var isIncomplete = false
  /// Seconds since it last kept up with a leader.
  package var lastContact = 0.0
  /// What Raft has begun and not finished for a long time (`RaftStall.Work`), and for how many seconds; "" if nothing.
  package var stalledWork = ""
  package var stalledFor = 0.0
  /// The service mesh is enabled, and has no root certificate.
  package var lacksMeshRoot = false
  /// Milliseconds per synced write of the log; 0 without writes.
  package var diskWriteMean = 0.0
  package var diskWriteMax = 0.0
  /// Of the data directory's file system; 0 without one.
  package var diskBytes: UInt64 = 0
  package var diskBytesFree: UInt64 = 0
  package var descriptors = 0
  package var descriptorLimit = 0
  /// Unset where there is no such certificate.
  package var certificateExpiry = Timestamp()
  package var rootExpiry = Timestamp()
  package var signingExpiry = Timestamp()
  package var refusedRequests = 0
  package var slowRequests = 0
  package var droppedAuditEvents = 0
  package var droppedLogLines = 0

  package init() {}

  package static let schema = Schema<Vitals>("Vitals") {
    $0.field("Time", \.time)
    $0.field("Leader", \.leader)
    $0.field("Voters", \.voters)
    $0.field("LastIndex", \.lastIndex)
    $0.field("Incomplete", \.isIncomplete)
    $0.field("LastContact", \.lastContact)
    $0.field("StalledWork", \.stalledWork)
    $0.field("StalledFor", \.stalledFor)
    $0.field("LacksMeshRoot", \.lacksMeshRoot)
    $0.field("DiskWriteMean", \.diskWriteMean)
    $0.field("DiskWriteMax", \.diskWriteMax)
    $0.field("DiskBytes", \.diskBytes)
    $0.field("DiskBytesFree", \.diskBytesFree)
    $0.field("Descriptors", \.descriptors)
    $0.field("DescriptorLimit", \.descriptorLimit)
    $0.field("CertificateExpiry", \.certificateExpiry)
    $0.field("RootExpiry", \.rootExpiry)
    $0.field("SigningExpiry", \.signingExpiry)
    $0.field("RefusedRequests", \.refusedRequests)
    $0.field("SlowRequests", \.slowRequests)
    $0.field("DroppedAuditEvents", \.droppedAuditEvents)
    $0.field("DroppedLogLines", \.droppedLogLines)
  }
}
