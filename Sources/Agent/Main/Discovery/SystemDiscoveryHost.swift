import Basics
package import Model
import NIOPosix
package import ProconsulCloudJoin
import ProconsulDNS
import ProconsulFiles
package import ProconsulOutbound
import ProconsulSystem
import ProconsulTelemetry

/// Gives discovery providers access to the real machine and its network.
package struct SystemDiscoveryHost: DiscoveryHost {
  /// In bytes. A kubeconfig has some kilobytes for each cluster.
  private static let fileMax = 4 << 20

  package let variables = Environment.all

  package var now: Timestamp { WallClock.now() }

  package init() {}

  package func read(_ path: String) async throws -> [UInt8]? {
    do {
      return try await NIOThreadPool.singleton.runIfActive {
        try Files.read(path, limit: Self.fileMax, waitsForPipes: false)
      }
    } catch let error as SystemError where error.isMissing {
      return nil
    }
  }

  package func send(_ request: OutboundRequest) async throws(OutboundFailure) -> OutboundResponse {
    try await OutboundClient.shared.send(request).get()
  }

  package func run(_ command: [String], variables: [String: String]) async throws -> ProgramResult {
    try await DiscoveryProgram.run(command, variables: variables)
  }

  package func serviceRecords(of name: String, at nameServers: [String]) async throws -> [ServiceTarget] {
    let question = DNSQuestion(name: try DNSName(name), type: .srv)
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    guard let response = try await DNSClient.ask(question, at: nameServers, on: loop, logger: LogOutput.logger("agent"))
    else { throw DiscoveryError("no usable response for \(name) from \(nameServers.joined(separator: ", "))") }
    return response.answers.compactMap { record in
      guard case .service(_, _, let port, let target) = record.data else { return nil }
      let addresses = response.additionals.compactMap { additional -> String? in
        guard case .address(let address) = additional.data, additional.name.isEqual(to: target) else { return nil }
        return address.description
      }
      return ServiceTarget(host: target.description, port: Int(port), addresses: addresses)
    }
  }
}
