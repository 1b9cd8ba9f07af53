package import Model
import ProconsulChecks

/// The settings of the local agent.
package struct LocalAgentSettings: Sendable {
  package var node: LocalNode
  package var datacenter = "dc1"
  /// Whether `tenancy.enabled` is set.
  package var hasTenancy = false
  /// The namespace of the services.
  package var scope = Scope.default
  /// Whether the agent binds to an IPv6 address.
  package var isDualStack = false
  /// Where registrations are persisted; nil in development mode.
  package var dataDirectory: String?
  /// How long a change of only a check's output may wait before it is synced (`check_update_interval`). Zero: sync immediately.
  package var checkUpdateInterval = GoDuration.minutes(5)
  /// Whether the outputs of checks are discarded (`discard_check_output`).
  package var discardsCheckOutput = false
  /// The minimum for `deregister_critical_service_after`.
  package var criticalServiceMinimum = GoDuration.minutes(1)
  /// Time between full syncs with the catalog in a small cluster.
  package var comparisonInterval = GoDuration.minutes(1)
  /// Ports for sidecars without one (`ports.sidecar_min_port`, `…max_port`); an empty range assigns none.
  package var sidecarPorts = 21000...21255
  /// Ports for checks that a proxy exposes (`ports.expose_min_port`, `…max_port`).
  package var exposedPorts = 21500...21755
  /// Whether API calls may request a managed proxy (`connect.proxy.allow_managed_api_registration`).
  package var allowsManagedProxiesOverAPI = false
  /// Whether config entries are merged into proxies and gateways (`enable_central_service_config`).
  package var mergesConfiguration = true
  package var tokens = AgentTokens()
  /// How long an API call that changes registrations waits for the servers before it is answered anyway.
  package var syncTimeout = GoDuration.seconds(3)
  /// Number of nodes in the cluster: agents of larger clusters sync less often.
  package var clusterSize: @Sendable () -> Int = { 1 }

  package init(node: LocalNode) { self.node = node }
}

/// The agent's node info for the catalog.
package struct LocalNode: Sendable, Equatable {
  package var id = ""
  package var name: String
  package var address: String
  package var taggedAddresses = StringMap()
  package var meta = StringMap()
  package var locality: Locality?

  package init(name: String, address: String) {
    self.name = name
    self.address = address
  }
}

/// The agent's own tokens.
package struct AgentTokens: Sendable, Equatable {
  /// For registrations without a token (`acl.tokens.default`).
  package var user = ""
  /// For the node itself (`acl.tokens.agent`); falls back to `user`.
  package var agent = ""
  /// For services and checks of configuration files without a token (`acl.tokens.config_file_service_registration`); falls back
  /// to `user`.
  package var configuredServices = ""

  package init() {}

  var node: String { agent.isEmpty ? user : agent }

  /// The token for what was registered with `own`, "" for none.
  func token(_ own: String, _ origin: CheckOrigin) -> String {
    if !own.isEmpty { return own }
    return origin == .configurationFile && !configuredServices.isEmpty ? configuredServices : user
  }
}
