import Model
package import ProconsulKernel

/// ACL features that Consul would ignore, and so would grant or deny differently.
extension LogFeature {
  static let globRules = addition("a glob rule")
  static let storedTemplates = addition("a policy template")
  static let disabledTokens = addition("a disabled token")
  static let recordedTokens = addition("recording a token")
  static let wideRulesInBlocks = addition("a rule about the whole partition in a namespace block")

  /// A secondary datacenter without support would store the token or role without these permissions.
  fileprivate static let templatedPolicies = LogFeature(name: "a templated policy", consul: ReleaseNumber(1, 17))
  fileprivate static let nodeIdentities = LogFeature(name: "a node identity", consul: ReleaseNumber(1, 8, 1))

  private static func addition(_ name: String) -> LogFeature { LogFeature(name: name, consul: nil) }
}

extension ACLPolicy {
  var features: [LogFeature] { (appliesGlobs ? [.globRules] : []) + (isTemplate ? [.storedTemplates] : []) }
  var replicatedFeatures: [LogFeature] { features + (appliesNamespaceBlocks ? [.namespaces] : []) }
}

extension ACLRole {
  var replicatedFeatures: [LogFeature] {
    (templatedPolicies.isEmpty ? [] : [.templatedPolicies]) + (nodeIdentities.isEmpty ? [] : [.nodeIdentities])
  }
}

extension ACLToken {
  var features: [LogFeature] { (isDisabled ? [.disabledTokens] : []) + (recording == nil ? [] : [.recordedTokens]) }

  /// A secondary datacenter that ignores a recording still grants the same.
  var replicatedFeatures: [LogFeature] {
    (isDisabled ? [.disabledTokens] : []) + (templatedPolicies.isEmpty ? [] : [.templatedPolicies])
      + (nodeIdentities.isEmpty ? [] : [.nodeIdentities])
  }
}

extension WriteContext {
  /// Servers alone are not enough: client agents authorize their own routes, and other datacenters use their copies of
  /// the policies.
  package func requireAllAgents(toSupport features: [LogFeature]) throws(ServerError) {
    for feature in features {
      guard let releases = components[AgentReleases.self] else { return }
      let outdated =
        releases.agents(lacking: feature) + (primaryDatacenter == nil ? releases.remoteServers(lacking: feature) : [])
      if outdated.isEmpty { continue }
      throw .invalid(
        "\(feature.name) needs every agent to run \(ReleaseNumber.oldestPeerName) or newer; not yet upgraded: "
          + AgentReleases.abridged(outdated).joined(separator: ", "))
    }
  }
}

extension ServerError {
  /// The error for an agent that joined after the feature came into use, and does not send `EnforcesExtensions`.
  static func outdatedReader(of feature: LogFeature) -> ServerError {
    .invalid(
      "the result contains \(feature.name), which the requesting agent would not enforce: upgrade it to \(Release.product)"
    )
  }
}
