import ConsulClient
import Logging
import Model
import ProconsulAgentConfiguration
import ProconsulKernel
import ProconsulLocalAgent
import ProconsulTelemetry
import Synchronization

extension Agent {
  /// Enables `consul exec` on this machine, or drops its events if the configuration disables it.
  ///
  /// - Throws: `AgentError.configuration` if the HTTP API, which it needs, is disabled.
  func startRemoteExec() throws(AgentError) {
    let configuration = configuration
    let logger = LogOutput.logger("agent.exec")
    guard !configuration.disableRemoteExec else {
      return local.events.handle(RemoteJob.event) { event in
        logger.info("ignoring remote exec event: remote exec is disabled", metadata: ["id": "\(event.id)"])
      }
    }
    let access = try configuration.localAccess(for: .remoteExec)
    do throws(ClientError) {
      let executor = RemoteExecutor(
        client: try ConsulClient(access), node: configuration.nodeName,
        token: { [credentials] in credentials.agent }, logger: logger)
      local.events.handle(RemoteJob.event) { executor.take($0) }
      state.withLock { $0.remoteExecutor = executor }
    } catch {
      throw .configuration("\(error)")
    }
  }
}
