import Basics
import Synchronization
import Testing

@testable import ConsulClient

struct ServerPoolTests {
  /// Three servers, of which those in `working` answer with their names.
  private final class Servers: Sendable {
    let working = Mutex<Set<String>>([])
    let asked = Mutex<[String]>([])

    private struct Connection: Transport {
      let name: String
      let servers: Servers

      func send(_ request: WireRequest) async throws -> APIResponse {
        servers.asked.withLock { $0.append(name) }
        guard servers.working.withLock({ $0.contains(name) }) else { throw ConnectionFailure.closed }
        return APIResponse(status: 200, body: Array(name.utf8))
      }
    }

    func client() -> ConsulClient {
      let pool = ServerPool {
        ["a", "b", "c"].map { ClientConfiguration(address: AgentAddress(endpoint: .host($0, port: 1))) }
      } connect: {
        Connection(name: $0.expectedServerName, servers: self)
      } moved: { _ in
      }
      return ConsulClient(ClientConfiguration(), token: nil, transport: pool)
    }
  }

  @Test(arguments: ["a", "b", "c"])
  func aReadFindsTheOnlyWorkingServerAndLaterOnesStayThere(name: String) async throws {
    let servers = Servers()
    let client = servers.client()
    servers.working.withLock { $0 = [name] }
    #expect(try await client.send(APIRequest("GET", "/")).text == name)
    servers.working.withLock { $0 = ["a", "b", "c"] }
    for _ in 1...10 { #expect(try await client.send(APIRequest("GET", "/")).text == name) }
  }

  @Test func aFailedWriteIsNotRepeatedAndTheNextGoesElsewhere() async {
    let servers = Servers()
    let client = servers.client()
    for _ in 1...3 { await #expect(throws: ClientError.self) { try await client.send(APIRequest("PUT", "/")) } }
    #expect(servers.asked.withLock { $0.sorted() } == ["a", "b", "c"])
  }
}
