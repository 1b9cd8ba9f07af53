import Model
import NIOCore
import NIOPosix
import ProconsulAgentConfiguration
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulLocalAgent
import ProconsulRPC
import ProconsulServer
import ProconsulStore
import ProconsulSubjects
import ProconsulTelemetry
import Synchronization

/// An agent's reports of token usage and audited calls.
struct UsageReports: Sendable {
  /// The longest that the final report may delay the agent's exit.
  private static let lastReportTime = Duration.milliseconds(500)

  fileprivate let reporter: UsageReporter
  fileprivate let task: Task<Void, Never>

  func stop() async {
    task.cancel()
    await task.value
    await withTaskGroup(of: Void.self) { tasks in
      tasks.addTask { await reporter.report() }
      tasks.addTask { try? await Task.sleep(for: Self.lastReportTime) }
      await tasks.next()
      tasks.cancelAll()
    }
  }
}

extension Agent {
  func startUsageReports(_ configuration: RuntimeConfiguration) {
    let environment = UsageReporter.Environment { [members] in
      members.datacenterSize
    } takesReports: { [members] in
      members.allServersKnow(.usageReports)
    } heldTokens: { [local, credentials, server] in
      let ofQueries = server?.isLeader == true ? server?.store.current.tokensOfPreparedQueries : nil
      return credentials.own.map { HeldToken($0) } + local.inAllNamespaces.flatMap(\.heldTokens) + (ofQueries ?? [])
    }
    let reporter = UsageReporter(
      tokens: usage, calls: auditedCalls, agent: configuration.nodeName, backend: cluster.backend, environment,
      on: group.next(),
      logger: LogOutput.logger("agent.usage"))
    let task = Task { await reporter.run() }
    state.withLock { $0.usage = UsageReports(reporter: reporter, task: task) }
  }
}
