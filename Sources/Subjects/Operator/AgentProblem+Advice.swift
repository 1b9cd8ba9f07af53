extension AgentProblem {
  package func sentence(about agents: String) -> String {
    "\(cause.summary) \(agents)" + (server.isEmpty ? "" : " at \(server)") + (detail.isEmpty ? "." : " (\(detail)).")
  }
}

extension AgentProblem.Cause {
  /// What is wrong with the agents, as the start of a sentence that goes on to name them.
  fileprivate var summary: String {
    switch self {
    case .unreachable: "The server port is unreachable for"
    case .authority: "One side does not trust the other's CA, so TLS fails for"
    case .validity: "A certificate has expired or is not valid yet, so TLS fails for"
    case .handshake: "Connections to the server port are rejected for"
    case .gossipKey: "The gossip keys differ, so gossip fails with"
    case .noServer: "No server is alive in the gossip of"
    case .otherCluster: "The servers have started empty, and are not accepted by"
    case .token: "The servers do not know the agent token of"
    case .credentials: "The credentials cannot be updated on"
    case .noCalls: "Gossip works, but no server has a connection from"
    case .noAnswers: "No other agent answers the gossip queries of"
    }
  }

  package func remedy(isEnrolled: Bool) -> String {
    switch self {
    case .unreachable:
      "If the servers are running, open ports.server (8300 by default) for TCP from these agents. Otherwise start them."
    case .authority where isEnrolled:
      """
      Servers that have created the datacenter again (with -init or a founding token), or \
      were recovered from a snapshot older than the last CA rotation, have another \
      CA. If you have a newer snapshot, recover from it with -init -restore. Otherwise enroll each agent again: \
      \(Self.enrollingAgain) If the servers started empty, then run `consul operator accept-cluster`.
      """
    case .authority:
      """
      Give these agents the servers' CA as ca_file, and a certificate from that CA (`consul tls cert create -client`). \
      Then reload or restart them. With auto_encrypt, correct ca_file and restart.
      """
    case .validity where isEnrolled: "Check the clocks of both sides. Enrolled agents renew their own certificates."
    case .validity: "Check the clocks of both sides. Replace the expired certificate, and reload or restart its agent."
    case .handshake:
      """
      Check that both sides use TLS, and have a certificate and its CA. The servers log the reason as "rejected a \
      connection". Agents that share an address may need a higher limits.rpc_max_conns_per_client.
      """
    case .gossipKey where isEnrolled:
      """
      An enrolled agent fetches the current key once it reaches and trusts a server at ports.server, so set retry_join \
      if the servers have moved. If the servers were started with -init, recover them with -init -restore, or enroll \
      each agent again: \(Self.enrollingAgain)
      """
    case .gossipKey:
      """
      On the side with the wrong key, correct `encrypt`, delete the files serf/*.keyring in the data directory, and \
      restart the agent. If a machine belongs to another datacenter, correct its retry_join.
      """
    case .noServer:
      """
      Run this command on a server, which sees agents with another gossip key or CA. If the servers are down, start \
      them. Otherwise check retry_join and ports.serf_lan; the agent's log says why it cannot join.
      """
    case .otherCluster: "Restore a snapshot. If there is none, run `consul operator accept-cluster`."
    case .token where isEnrolled:
      "Restart each agent, which then gets a new token. If it has its own acl.tokens.agent, remove or replace that first."
    case .token:
      """
      Create a token with `consul acl token create -node-identity=NAME:DATACENTER`, and run `consul acl \
      set-agent-token agent TOKEN` on the agent.
      """
    case .credentials:
      "Check its disk and clock. If the servers do not know the machine, enroll it again: \(Self.enrollingAgain)"
    case .noCalls:
      "Open ports.server (8300 by default) for TCP from these agents, and check their TLS settings. Their logs show the error."
    case .noAnswers:
      """
      Unless the other agents have just stopped, open ports.serf_lan (8301 by default) for UDP and TCP in both \
      directions. Until then, they may consider this agent failed, and it cannot ask them for their problems.
      """
    }
  }

  private static let enrollingAgain = """
    stop it, run `consul operator enrollment expel -keep-keys NAME` if `consul operator enrollment list` shows it, \
    delete enrollment.json in its data directory (on a server, the whole directory), and start it with a new join token.
    """
}
