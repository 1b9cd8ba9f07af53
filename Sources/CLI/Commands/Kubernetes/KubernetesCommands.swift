import ConsulClient
import Logging
import Model
import ProconsulKubernetes
import ProconsulSystem
import ProconsulTelemetry

/// `consul kubernetes …`: what the Helm chart runs besides the servers.
enum KubernetesCommands {
  static let group = CommandGroup(
    usage: "Usage: consul kubernetes <subcommand> [options]",
    about: "Runs the components of a Kubernetes installation. The Helm chart starts these commands in its pods.",
    entries: [
      .command("controller", "Injects sidecars, and keeps the catalog and config entries current") {
        ControllerCommand.command.checkingScope(.none)
      },
      .command("server-companion", "Provides a server with secrets, and sets up access control") {
        ServerCompanionCommand.command
      },
    ])

  static let namespaces = Flag.strings(
    "mesh-namespace", placeholder: "name",
    "Kubernetes namespace whose pods are allowed to join the mesh; by default all namespaces. May be repeated.")
  static let deniedNamespaces = Flag.strings(
    "deny-mesh-namespace", placeholder: "name",
    "Kubernetes namespace whose pods are not allowed to join the mesh, or * for all. May be repeated.")
  static let mirrors = Flag.bool(
    "mirror-namespaces", "Mirror each Kubernetes namespace as a Consul namespace. The servers need tenancy.enabled.")
  static let mirrorPrefix = Flag.string(
    "mirror-prefix", "With -mirror-namespaces: prefix for the names of the Consul namespaces.")
  static let level = Flag.string("log-level", default: "INFO", "Log level: trace, debug, info, warn or error.")
    .offering(.logLevels)
  static let json = Flag.bool("log-json", "Log JSON, one record per line.")

  /// Sends the log to standard output.
  static func logger(_ invocation: Invocation) throws -> Logger {
    try invocation.requireArguments(atMost: 0)
    guard let threshold = LogLevel(invocation[level]) else {
      throw CommandFailure("Invalid log level: \(invocation[level]). Choose trace, debug, info, warn or error")
    }
    LogOutput.shared.add(QueuedSink(to: .standardOutput, level: threshold, json: invocation[json]))
    let logger = LogOutput.logger("kubernetes")
    Interrupts.ignoreHangups(logger)
    return logger
  }

  static let namePrefix = Flag.string(
    "name-prefix", default: Placement.usualPrefix,
    "Prefix for the names of the auth method and the policies. If you change the default, the prefix also "
      + "becomes part of node names.")

  /// - Parameter installation: the namespace of this pod.
  static func placement(_ invocation: Invocation, installation: String, usesACLs: Bool) throws(CommandFailure)
    -> Placement
  {
    var placement = Placement()
    placement.prefix = try required(namePrefix, invocation)
    placement.deniedNamespaces = invocation[deniedNamespaces]
    guard invocation[mirrors] else { return placement }
    if let problem = Scope.default.with(namespace: invocation[mirrorPrefix] + "a").nameProblem {
      throw CommandFailure("Invalid -mirror-prefix: \(problem)")
    }
    placement.mirror = NamespaceMirror(
      prefix: invocation[mirrorPrefix], installation: installation, authMethod: usesACLs ? placement.authMethod : "")
    return placement
  }

  /// The flags that `controller` and `server-companion` share.
  static var common: [AnyFlag] {
    [namespaces.any, deniedNamespaces.any, mirrors.any, mirrorPrefix.any, namePrefix.any, level.any, json.any]
  }

  static func required(_ flag: Flag<String>, _ invocation: Invocation) throws(CommandFailure) -> String {
    if invocation[flag].isEmpty { throw CommandFailure("-\(flag.name) is required") }
    return invocation[flag]
  }

  static func lifetime(_ flag: Flag<GoDuration>, _ invocation: Invocation) throws(CommandFailure) -> Duration {
    guard invocation[flag] >= .seconds(30) else { throw CommandFailure("-\(flag.name) must be at least 30s") }
    return invocation[flag].duration
  }
}
