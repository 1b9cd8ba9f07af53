import ConsulClient
import Foundation
import ProconsulTestIsolation
import Testing

/// Log lines that documentation tells operators to search for, at the documented levels.
@Suite(.exclusive) struct LogWordsTests {
  private func lines(_ folder: AgentFolder, _ name: String) -> [String] {
    let text = (try? String(contentsOfFile: "\(folder.path)/\(name).log", encoding: .utf8)) ?? ""
    return text.split(separator: "\n").map(String.init)
  }

  private func contains(_ lines: [String], _ level: String, _ words: String) -> Bool {
    lines.contains { $0.contains("[\(level)]") && $0.contains(words) }
  }

  @Test(.timeLimit(.minutes(2))) func serverLogContainsTheLinesFromTheDocumentation() async throws {
    let folder = try AgentFolder()
    let address = Loopback.address()
    try folder.start(
      "n1", address,
      [
        "server": true, "bootstrap_expect": 1, "log_level": "debug", "retry_join": [address],
        "services": [["name": "web", "port": 80]], "checks": [["name": "ping", "ttl": "1h"]],
      ])
    let client = try AgentFolder.client(address)
    _ = try await folder.until { try await client.kv.put(KVPair(key: "a")) ? true : nil }
    let expected = [
      ("INFO", "becoming leader"), ("INFO", "agent.server: cluster leadership acquired"),
      ("INFO", "agent.server: New leader elected: payload=n1 term="), ("INFO", "member joined, marking health alive"),
      ("INFO", "agent: (LAN) joined: number_of_nodes=1"), ("INFO", "agent: Consul agent running!"),
      ("INFO", "agent: Synced service: service=web"), ("INFO", "agent: Synced check: check=ping"),
      ("DEBUG", "KV.Apply: expected_index=0 index="), ("DEBUG", "op=set result=true"),
    ]
    for (level, words) in expected {
      _ = try await folder.until { contains(lines(folder, "n1"), level, words) ? true : nil }
    }
  }

  @Test(.timeLimit(.minutes(3))) func lastServerLogsTheFailedVoters() async throws {
    let folder = try AgentFolder()
    let hosts = Loopback.addresses(3)
    var agents: [AgentProcess] = []
    for (index, host) in hosts.enumerated() {
      agents.append(
        try folder.start("n\(index + 1)", host, ["server": true, "bootstrap_expect": 3, "retry_join": hosts]))
    }
    for index in 1...3 {
      _ = try await folder.until { contains(lines(folder, "n\(index)"), "INFO", "New leader elected") ? true : nil }
    }
    // A heartbeat can tell it of a leader before it has the configuration, and before gossip has told it of the others.
    let client = try AgentFolder.client(hosts[0])
    _ = try await folder.until {
      let counts = [try await client.status.peers().count, try await client.agent.members().count]
      return counts == [3, 3] ? true : nil
    }
    folder.stop(agents[1])
    folder.stop(agents[2])
    _ = try await folder.until {
      contains(lines(folder, "n1"), "ERROR", "1 of 3 voters reachable; n2 and n3 failed") ? true : nil
    }
  }
}
