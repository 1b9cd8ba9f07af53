import ProconsulAgentConfiguration
import ProconsulCertificates
import ProconsulLocalAgent
import ProconsulServer
import Synchronization

extension Agent {
  /// Finishes `-init`, and starts keeping the credentials up to date. Raft and gossip must be running.
  func startEnrollment() async throws {
    guard isServer || enrollment.current?.grant != nil else { return }
    let wasFounding = enrollment.current?.founding != nil
    try await FirstServer.finish(self)
    let keeper = EnrollmentKeeper(self)
    // A first server gets its own tokens before it registers anything.
    if wasFounding { await keeper.round() }
    var tasks = [Task { await keeper.run() }]
    if let localSnapshots { tasks.append(Task { await localSnapshots.run() }) }
    state.withLock { [tasks] in $0.enrollmentTasks = tasks }
    // Wait briefly, so that a client agent that finds its servers quickly can answer its first requests. An agent that
    // does not find them must start anyway.
    let deadline = ContinuousClock.now + .seconds(1)
    while !isServer, members.servers.isEmpty, ContinuousClock.now < deadline {
      try await Task.sleep(for: .milliseconds(5))
    }
  }

  /// Stops the enrollment tasks, because an agent that is leaving must not rejoin the servers.
  func stopEnrollment() async {
    let tasks = state.withLock { exchange(&$0.enrollmentTasks, with: []) }
    for task in tasks { task.cancel() }
    for task in tasks { await task.value }
  }

  /// Applies new credentials to the running agent. Must not run on an event loop.
  func use(_ credentials: MachineCredentials) throws {
    let former = installer.certificate?.pem
    try installer.install(credentials)
    pools.useStoredKeys()
    let configuration = configuration
    if installer.certificate?.pem != former, configuration.checkSettings.enableAgentTLS {
      local.replaceCheckTLS(configuration.checkTLS(security))
    }
    let tokens = state.withLock { state in
      tokenStore.complete(&state.configuration.acl.tokens)
      return state.configuration.acl.tokens
    }
    if tokens != configuration.acl.tokens { useTokens(tokens) }
  }
}
