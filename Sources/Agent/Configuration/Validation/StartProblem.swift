import Model
import ProconsulTelemetry

// Errors that keep an agent from starting, but not its configuration from being loaded.
extension RuntimeConfiguration {
  /// The first reason why an agent cannot start with this configuration; nil if it can. Certificate files are checked when they
  /// are loaded.
  package var startProblem: ConfigurationError? {
    if LogLevel(logging.level) == nil {
      return .invalid(
        "Invalid log level: \(logging.level). Choose trace, debug, info, warn or error")
    }
    if logging.enableSyslog, !QueuedSink.knows(facility: logging.syslogFacility) {
      return .invalid("Syslog setup error: invalid syslog facility: \(logging.syslogFacility)")
    }
    if let problem = Self.nodeIDProblem(nodeID) {
      return .invalid("node_id is not a UUID: \(problem)")
    }
    if !["allow", "deny"].contains(acl.defaultPolicy) {
      return .invalid("acl.default_policy must be allow or deny, not \"\(acl.defaultPolicy)\"")
    }
    if !["", "allow", "deny"].contains(defaultIntentionPolicy) {
      return .invalid("default_intention_policy must be allow or deny, not \"\(defaultIntentionPolicy)\"")
    }
    if !["allow", "deny", "extend-cache", "async-cache"].contains(acl.downPolicy) {
      return .invalid("acl.down_policy must be allow, deny, extend-cache or async-cache, not \"\(acl.downPolicy)\"")
    }
    if autoEncrypt.tls, isServer {
      return .invalid("auto_encrypt.tls is for clients: on a server, set auto_encrypt.allow_tls instead")
    }
    return tlsProblem
  }

  private var tlsProblem: ConfigurationError? {
    let automatic = autoEncrypt.tls || autoConfig.enabled || enrollment.isInUse
    for interface in [tls.internalRPC, tls.grpc, tls.https] {
      if interface.verifyOutgoing, !interface.hasAuthority, !automatic {
        return .invalid(MatchedPhrase.Output.missingAuthority(for: "VerifyOutgoing"))
      }
      guard interface.verifyIncoming else { continue }
      if !interface.hasAuthority, !automatic {
        return .invalid(MatchedPhrase.Output.missingAuthority(for: "VerifyIncoming"))
      }
      if !interface.hasCertificate, !automatic {
        return .invalid(
          "verify_incoming is set, but the agent has no certificate: set cert_file and key_file, or enable "
            + "auto_encrypt or auto_config")
      }
    }
    return nil
  }

  private static func nodeIDProblem(_ text: String) -> String? {
    if text.isEmpty { return nil }
    if text.utf8.count != 36 { return "uuid string is wrong length" }
    return Identifier.isValid(text) ? nil : "uuid is improperly formatted"
  }
}
