import Model
import ProconsulBaseSubjects
import ProconsulChecks
import ProconsulKernel

/// A service of this agent.
struct LocalService: Sendable, Equatable {
  /// Merged with its central configuration.
  var service: NodeService
  /// "" for the agent's own.
  var token: String
  var origin: CheckOrigin
  var managedProxy: ManagedProxy?
  /// The tags of the definition. With `enable_tag_override`, `service` has the tags of the catalog.
  var definedTags: [String]
  /// The proxy as defined; `service` has it merged with `configuration`.
  var definedProxy: Boxed<ConnectProxyConfig>
  /// The request for `configuration`; nil for services that have none.
  var configurationQuery: ServiceConfigurationGet?
  /// The service's central configuration; nil until it has been fetched.
  var configuration: ServiceConfiguration?
  /// The definition has new or changed tags that are not synced to the catalog yet.
  var hasNewTags = false
  /// Whether another service takes over a check that the catalog may still have for this one.
  var hasCededCheck = false
  /// The reason why the namespace rejected the last registration; nil if it did not.
  var refusal: ServerError?
  /// The hash of `service`, see `ContentHash`.
  var contentHash = ""
  var sync = SyncMark()

  init(service: NodeService, token: String, origin: CheckOrigin, managedProxy: ManagedProxy? = nil) {
    self.service = service
    self.token = token
    self.origin = origin
    self.managedProxy = managedProxy
    definedTags = service.tags
    definedProxy = service.proxy
  }

  /// Whether the catalog's tags take precedence over the agent's.
  var catalogOwnsTags: Bool { service.enableTagOverride && !hasNewTags }
}

/// A check of this agent.
struct LocalCheck: Sendable, Equatable {
  var check: HealthCheck
  /// Nil for maintenance checks, which have no probe.
  var definition: CheckType?
  var token: String
  var origin: CheckOrigin
  /// When the current series of critical results began, in monotonic nanoseconds; nil if there is none. Only the results
  /// of this registration count: its initial status says nothing about the service.
  var criticalSince: UInt64?
  /// When to sync a change of only the output, in monotonic nanoseconds; nil if there is none.
  var outputDue: UInt64?
  var sync = SyncMark()

  /// How long the check may be critical before its service is deregistered; zero: forever.
  var reapAfter: GoDuration { definition?.deregisterCriticalServiceAfter ?? .zero }
}

/// The sync state of an entry.
struct SyncMark: Sendable, Equatable {
  /// The catalog is assumed to have this entry. For an entry with `isDeleted`: it had it before the removal.
  var isInSync = false
  /// Removed locally; kept until it is deregistered in the catalog.
  var isDeleted = false
  /// Changes with every change of the entry, so that responses to outdated writes are recognised.
  var revision: UInt64 = 0

  var isSettled: Bool { isInSync && !isDeleted }
}
