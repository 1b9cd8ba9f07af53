package import Model
import ProconsulAuthorization
import ProconsulBaseSubjects
package import ProconsulKernel
import ProconsulStore

// The checkup as a part of `diagnose`. The leader runs it on its own state, so the catalog never crosses the network.

extension CatalogCheckup {
  /// At least one finding of the leader has one of these checks.
  package static let checks = ["agent gone", "duplicate id", "name clash", "catalog"]
  /// The findings of each check that are spelled out.
  private static let findingsMax = 10

  /// Examines all partitions and namespaces, as far as the token may read them. Must not run on an event loop.
  ///
  /// - Parameters:
  ///   - sizeMax: of nodes and instances together. A diagnosis waits three seconds for all that a server reports.
  ///   - members: the agents of a partition.
  package static func findings(in context: WriteContext, sizeMax: Int = 100_000, members: (Scope) -> [Member])
    -> [Finding]
  {
    func read(_ partition: Scope, for reader: Reader?) throws(ServerError) -> CatalogCheckup {
      let all = partition.allNamespaces
      let reader = reader?.in(all)
      let nodes = try NodeDetailsList().answer(context.state, in: all, for: reader).result.value
      let agents = members(partition).filter { reader?.in(partition).allows(.nodeRead($0.name)) ?? true }
      return CatalogCheckup(nodes, members: agents)
    }
    var problems: [Finding] = []
    var (examined, isFiltered, isTooLarge) = (0, false, false)
    for partition in context.state.tables.partitions {
      guard let whole = try? read(partition, for: nil), examined + whole.size <= sizeMax else {
        isTooLarge = true
        continue
      }
      examined += whole.size
      // A result does not say that it was filtered if the token is anonymous, or has no permission in a namespace.
      let visible = try? read(partition, for: context.reader())
      if visible?.size != whole.size { isFiltered = true }
      problems += (visible?.findings ?? []).map { $0.in(partition) }
    }
    return summary(of: problems, isFiltered: isFiltered, sizeExceeded: isTooLarge ? sizeMax : nil)
  }

  /// At least one finding.
  package static func summary(of problems: [Finding], isFiltered: Bool, sizeExceeded: Int? = nil) -> [Finding] {
    var findings = checks.flatMap { check in abridged(problems.filter { $0.check == check }) }
    if isFiltered {
      let text = "The token may not read all nodes and services, so only those that it can read were examined."
      findings.append(
        Finding("catalog", .unknown, text, remedy: "Use a token with node:read and service:read for all."))
    }
    if let sizeExceeded {
      let text = "The catalog has more than \(sizeExceeded) nodes and instances, so not all of it was examined."
      findings.append(
        Finding("catalog", .unknown, text, remedy: "Run `consul catalog doctor`, which has no such limit."))
    }
    return findings.isEmpty ? [Finding("catalog", .passing, "No entry is stale, duplicated or ambiguous.")] : findings
  }

  private var size: Int { nodes.reduce(nodes.count) { $0 + $1.services.count } }

  /// - Parameter findings: they have the same check.
  private static func abridged(_ findings: [Finding]) -> [Finding] {
    guard let omitted = findings.dropFirst(findingsMax).first else { return findings }
    let text = "\(findings.count - findingsMax) more of this kind."
    return findings.prefix(findingsMax) + [
      Finding(omitted.check, .warning, text, remedy: "`consul catalog doctor` lists all.")
    ]
  }
}

extension Finding {
  /// The finding as a diagnosis of all partitions shows it. Names have almost no limit, so the text gets one.
  fileprivate func `in`(_ partition: Scope) -> Finding {
    var finding = self
    finding.text = (partition.isDefault ? "" : "In partition \(partition.partition): ") + text.shortened(to: 2000)
    if !partition.isDefault { finding.remedy += " Run commands at an agent of that partition." }
    return finding
  }
}
