import Model

/// Why a check cannot be run as defined.
package enum CheckError: Error, Equatable, Sendable, CustomStringConvertible {
  /// The definition is invalid (`CheckType.problemText`).
  case invalid(String)
  /// Script and Docker checks are disabled, either for the API or entirely.
  case scriptsDisabled(CheckOrigin)
  /// The host has no supported service manager.
  case osServicesUnsupported
  /// A TTL update for a check of another type.
  case notTTL(id: String)

  package var description: String {
    switch self {
    case .invalid(let reason): reason
    case .scriptsDisabled(.api):
      "Scripts are disabled for checks registered over HTTP. Define the check in a configuration file with "
        + "enable_local_script_checks, or set enable_script_checks"
    case .scriptsDisabled(.configurationFile):
      "Scripts are disabled, so this check cannot run. Set enable_local_script_checks to allow those in configuration files"
    case .osServicesUnsupported: "not implemented: OS service checks need systemd, which does not run on this host"
    case .notTTL(let id): MatchedPhrase.notTTLCheck(id)
    }
  }
}
