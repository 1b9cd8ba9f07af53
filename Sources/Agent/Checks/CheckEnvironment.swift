package import Logging
package import Model
package import NIOCore

/// The settings and resources that all checks of an agent share.
package struct CheckEnvironment: Sendable {
  /// Which script and Docker checks may run.
  package enum Scripts: Sendable {
    case disabled
    /// Only those from configuration files (`enable_local_script_checks`).
    case fromFiles
    /// All (`enable_script_checks`).
    case enabled
  }

  package var eventLoopGroup: any EventLoopGroup
  /// The name of the agent's node.
  package var nodeName: String
  package var aliases: any AliasSource
  package var logger: Logger
  package var scripts = Scripts.disabled
  /// Limit of the stored output in bytes (`check_output_max_size`). A check can set a lower limit, not a higher one.
  package var outputMaxSize = 4096
  /// The Docker daemon: a path, `unix://…` or `tcp://…`. Usually the value of `DOCKER_HOST`.
  package var dockerHost = "unix:///var/run/docker.sock"
  /// Returns a random delay below the given limit, which spreads the first runs of checks over time.
  package var stagger: @Sendable (GoDuration) -> GoDuration = { limit in
    limit > .zero ? GoDuration(nanoseconds: .random(in: 0..<limit.nanoseconds)) : .zero
  }
  let tls: TLSContexts

  /// - Parameter agentTLS: the agent's own certificate and CAs, which `enable_agent_tls_for_checks` makes available to checks;
  ///   nil verifies servers against the system's CAs.
  package init(
    eventLoopGroup: any EventLoopGroup, nodeName: String, aliases: any AliasSource, logger: Logger,
    agentTLS: AgentTLS? = nil
  ) {
    self.eventLoopGroup = eventLoopGroup
    self.nodeName = nodeName
    self.aliases = aliases
    self.logger = logger
    self.tls = TLSContexts(agentTLS)
  }

  /// Replaces the certificate and the CAs for running and new checks. Takes effect with their next connection.
  package func replaceTLS(_ agentTLS: AgentTLS?) { tls.replace(agentTLS) }
}

extension CheckEnvironment.Scripts {
  /// - Throws: `scriptsDisabled` if the check runs a program that this setting forbids.
  package func admit(_ definition: CheckType, from origin: CheckOrigin) throws(CheckError) {
    guard definition.kind == .script || definition.kind == .docker else { return }
    guard self == .enabled || (self == .fromFiles && origin == .configurationFile) else {
      throw .scriptsDisabled(origin)
    }
  }
}

/// The target of an alias check.
package struct AliasTarget: Sendable, Hashable {
  /// The node, or "" for this agent's own.
  package var node: String
  /// The service on that node, or "" for the health of the node itself.
  package var serviceID: String
}

/// The known state of an alias's target.
package struct AliasView: Sendable, Equatable {
  /// The checks of the target's node. May include those of other services, which are ignored.
  package var checks: [HealthCheck]
  /// Whether the target's service is registered on the node. Ignored if the target is a node.
  package var serviceExists: Bool

  package init(checks: [HealthCheck], serviceExists: Bool) {
    self.checks = checks
    self.serviceExists = serviceExists
  }
}

/// Reports the health of services and nodes, local and remote.
package protocol AliasSource: Sendable {
  /// Calls `changed` with the current view (before it returns, if the view is known) and after every change, in order, until
  /// the subscription is cancelled.
  func follow(_ target: AliasTarget, _ changed: @escaping @Sendable (AliasView) -> Void) -> any AliasSubscription
}

package protocol AliasSubscription: Sendable {
  func cancel()
}
