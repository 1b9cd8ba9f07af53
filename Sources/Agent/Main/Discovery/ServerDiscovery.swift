import Logging
import Model
import ProconsulCloudJoin
import ProconsulTelemetry
import Synchronization

/// Turns the entries of an option such as `retry_join` into addresses, and remembers what each query last returned.
package final class ServerDiscovery: Sendable {
  struct Report: Sendable {
    var option: String
    /// Without its secrets.
    var query: String
    var addresses: [String] = []
    var error: String?
  }

  /// For a query with all its requests.
  private static let timeout = GoDuration.minutes(2)

  private let option: String
  private let fixed: [String]
  private let queries: [DiscoveryQuery]
  private let latest = Mutex<[Report]>([])
  private let logger = LogOutput.logger("agent")

  /// - Parameter entries: as validated with the configuration.
  init(_ option: String, _ entries: [String]) {
    self.option = option
    let parsed = entries.compactMap { try? JoinEntry($0) }
    fixed = parsed.compactMap { if case .address(let address) = $0 { address } else { nil } }
    queries = parsed.compactMap { if case .query(let query) = $0 { query } else { nil } }
  }

  /// For entries that are not from the configuration.
  package convenience init(checking entries: [String], option: String) throws {
    for entry in entries { _ = try JoinEntry(entry) }
    self.init(option, entries)
  }

  var isEmpty: Bool { fixed.isEmpty && queries.isEmpty }
  var hasQueries: Bool { !queries.isEmpty }
  /// Empty until the queries have run once.
  var reports: [Report] { latest.withLock { $0 } }

  /// The addresses that are written out, and those that the queries return now. A query that fails is logged and adds none.
  package func addresses() async -> [String] {
    let reports = await withTaskGroup(of: Report.self) { group in
      for query in queries { group.addTask { await self.run(query) } }
      return await group.reduce(into: []) { $0.append($1) }.sorted { $0.query < $1.query }
    }
    if Task.isCancelled { return [] }
    latest.withLock { $0 = reports }
    for report in reports { log(report) }
    return (fixed + reports.flatMap(\.addresses)).withoutDuplicates
  }

  private func run(_ query: DiscoveryQuery) async -> Report {
    let host = SystemDiscoveryHost()
    let late = Report(option: option, query: "\(query)", error: "no result within \(Self.timeout)")
    let report = await withTaskGroup(of: Report.self) { [option] group in
      group.addTask {
        do throws(DiscoveryError) {
          return Report(option: option, query: "\(query)", addresses: try await query.addresses(on: host))
        } catch {
          return Report(option: option, query: "\(query)", error: error.description)
        }
      }
      group.addTask {
        try? await Task.sleep(for: Self.timeout.duration)
        return late
      }
      defer { group.cancelAll() }
      return await group.next() ?? late
    }
    return report
  }

  private func log(_ report: Report) {
    var metadata: Logger.Metadata = ["option": "\(option)", "query": "\(report.query)"]
    if let error = report.error {
      metadata["error"] = "\(error)"
      logger.error("Cannot discover address", metadata: metadata)
    } else {
      metadata["servers"] = "\(report.addresses.joined(separator: " ").shortened(to: 1024))"
      logger.info("Discovered servers", metadata: metadata)
    }
  }
}
