import Model
import ProconsulOutbound
import Synchronization

@testable import ProconsulCloudJoin

/// A machine without a network: its responses come from a closure.
final class FakeHost: DiscoveryHost {
  let variables: [String: String]
  let now = Timestamp(unixSeconds: 1_795_291_200)
  private let files: [String: String]
  private let program: ProgramResult
  private let records: [String: [ServiceTarget]]
  private let respond: @Sendable (OutboundRequest) -> (status: Int, body: String)
  private let log = Mutex<[(request: OutboundRequest, proxy: HTTPProxy?)]>([])
  private let calls = Mutex<[[String]]>([])

  init(
    variables: [String: String] = [:], files: [String: String] = [:],
    program: ProgramResult = ProgramResult(failure: nil, output: [], errors: []),
    records: [String: [ServiceTarget]] = [:],
    respond: @escaping @Sendable (OutboundRequest) -> (status: Int, body: String) = { _ in (404, "") }
  ) {
    self.variables = variables
    self.files = files
    self.program = program
    self.records = records
    self.respond = respond
  }

  var sent: [(request: OutboundRequest, proxy: HTTPProxy?)] { log.withLock { $0 } }
  /// The commands that were run, and the names that were looked up, each followed by its name servers.
  var called: [[String]] { calls.withLock { $0 } }

  func read(_ path: String) -> [UInt8]? { files[path].map { Array($0.utf8) } }

  func send(_ request: OutboundRequest) throws(OutboundFailure) -> OutboundResponse {
    let proxy = try request.route.proxy(for: request.url, variables)
    log.withLock { $0.append((request, proxy)) }
    let (status, body) = respond(request)
    return OutboundResponse(status: status, body: Array(body.utf8))
  }

  func run(_ command: [String], variables: [String: String]) -> ProgramResult {
    calls.withLock { $0.append(command) }
    return program
  }

  func serviceRecords(of name: String, at nameServers: [String]) -> [ServiceTarget] {
    calls.withLock { $0.append([name] + nameServers) }
    return records[name] ?? []
  }

  func addresses(_ query: String) async throws -> [String] { try await DiscoveryQuery(query).addresses(on: self) }

  /// Why the query fails; "" if it does not.
  func error(_ query: String) async -> String {
    do {
      _ = try await addresses(query)
      return ""
    } catch {
      return "\(error)"
    }
  }
}

extension OutboundRequest {
  var text: String { String(decoding: body, as: UTF8.self) }

  func header(_ name: String) -> String { headers.filter { $0.name == name }.map(\.value).joined(separator: ", ") }
}
