import ConsulClient
import Foundation
import Model
import ProconsulTestIsolation
import Testing

/// A cluster of real processes with certificates from `consul tls`, which requires certificates from all agents.
@Suite(.exclusive) struct TLSClusterTests {
  private let folder: AgentFolder

  init() throws { folder = try AgentFolder() }

  @Test(.timeLimit(.minutes(3))) func onlyAgentsWithCertificatesFormACluster() async throws {
    let servers = Loopback.addresses(3)
    let memberAddress = Loopback.address()
    let outsideAddress = Loopback.address()
    try folder.run("tls", "ca", "create")
    for _ in 1...3 { try folder.run("tls", "cert", "create", "-server") }
    let verified: [String: Any] = [
      "ca_file": "\(folder.path)/consul-agent-ca.pem", "verify_incoming": true, "verify_outgoing": true,
    ]
    for number in 0...2 {
      var defaults = verified
      defaults["cert_file"] = "\(folder.path)/dc1-server-consul-\(number).pem"
      defaults["key_file"] = "\(folder.path)/dc1-server-consul-\(number)-key.pem"
      try folder.start(
        "s\(number + 1)", servers[number],
        [
          "server": true, "bootstrap_expect": 3, "auto_encrypt": ["allow_tls": true], "retry_join": [servers[0]],
          "tls": ["defaults": defaults, "internal_rpc": ["verify_server_hostname": true]],
        ])
    }
    var fromServers = verified
    fromServers["verify_incoming"] = false
    try folder.start(
      "c1", memberAddress,
      [
        "auto_encrypt": ["tls": true], "retry_join": [servers[0]],
        "ports": ["dns": -1, "grpc": -1, "grpc_tls": -1, "https": 8501],
        "tls": ["defaults": fromServers, "internal_rpc": ["verify_server_hostname": true]],
      ])
    let (server, member) = (try AgentFolder.client(servers[1]), try AgentFolder.client(memberAddress))
    defer {
      Task {
        await server.shutdown()
        await member.shutdown()
      }
    }
    // Written through an agent that has its certificate from the servers, read through any server.
    _ = try await folder.until {
      try await member.perform(APIRequest("PUT", "/v1/kv/a", body: Array("through tls".utf8)))
    }
    let value = try await folder.until {
      var request = APIRequest("GET", "/v1/kv/a")
      request.add("raw")
      request.add("consistent")
      return try await server.perform(request).body
    }
    #expect(String(decoding: value, as: UTF8.self) == "through tls")
    // The same certificate is used for HTTPS, for clients that trust the cluster's roots.
    let roots = try await member.mesh.authorityRoots()
    let root = try #require(roots["Roots"]?.array?.first?["RootCert"]?.string)
    try folder.write("root.pem", root)
    var secured = ClientConfiguration(address: try AgentAddress(parsing: "https://\(memberAddress):8501"))
    secured.tls.authorityFile = "\(folder.path)/root.pem"
    secured.tls.serverName = "localhost"
    let https = try ConsulClient(secured)
    let leader = try await https.status.leader()
    #expect(!leader.isEmpty)
    await https.shutdown()
    // Connections without a certificate are rejected.
    try folder.start("x1", outsideAddress, ["retry_join": [servers[0]]])
    let outside = try AgentFolder.client(outsideAddress)
    let members = try await folder.until {
      let members = try await outside.perform(APIRequest("GET", "/v1/agent/members")).json().array ?? []
      return members.count >= 5 ? members : nil
    }
    #expect(members.count == 5)
    await #expect(throws: ClientError.self) { try await outside.perform(APIRequest("GET", "/v1/kv/a")) }
    await outside.shutdown()
  }
}
