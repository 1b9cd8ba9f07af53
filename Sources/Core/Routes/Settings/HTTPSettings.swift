import Model
import ProconsulHTTPServer
import ProconsulKernel

/// What the agent's configuration says about the HTTP API.
@usableFromInline package struct HTTPSettings: Sendable {
  /// Indents JSON even without `?pretty`, as in development mode.
  package var prettyByDefault = false
  /// Headers that go with every response (`http_config.response_headers`).
  package var responseHeaders: [(name: String, value: String)] = []
  /// Paths that start with one of these are rejected (`http_config.block_endpoints`).
  package var blockedEndpoints: [String] = []
  /// Networks that may write; empty means all (`http_config.allow_write_http_from`).
  package var allowWriteFrom: [CIDR] = []
  /// If positive, catalog and health reads without a consistency mode may be this stale (`discovery_max_stale`).
  package var discoveryMaxStale = GoDuration.zero
  /// Whether nodes and services of other datacenters are shown with their WAN addresses (`translate_wan_addrs`).
  package var translatesWANAddresses = false
  /// Whether `?cached` is served from the agent's cache (`http_config.use_cache`).
  package var usesCache = true
  /// Whether service health uses the streaming backend (`use_streaming_backend`). On a server, it only changes a
  /// header.
  package var usesStreaming = true
  /// The DNS domain, without a trailing dot.
  package var domain = "consul"
  /// The wait time of a blocking query without `?wait` (`default_query_time`); at least 1 second.
  package var defaultQueryTime = GoDuration.minutes(5)
  /// How long a blocking query may wait (`max_query_time`).
  package var maxQueryTime = GoDuration.minutes(10)
  /// Requests that take longer are logged (`telemetry.slow_request_threshold`); zero logs none.
  package var slowThreshold = GoDuration.zero
  /// The maximum size of a KV value, in bytes (`limits.kv_max_value_size`).
  package var kvValueLimit = 512 * 1024
  /// The maximum size of a transaction, in bytes (`limits.txn_max_req_len`).
  package var transactionLimit = 512 * 1024
  /// The maximum number of operations in a transaction (`limits.txn_max_operations`).
  package var transactionOperationLimit = 128
  /// The maximum size of a snapshot archive, in bytes. Uploads are spooled to disk.
  package var snapshotLimit = 1 << 40
  /// Where large request bodies are spooled.
  package var temporaryDirectory = "/tmp"
  /// The maximum size of any other body, in bytes (`limits.http_max_request_body_size`).
  package var bodyLimit = 8 * 1024 * 1024
  /// Connections that one client address may hold (`limits.http_max_conns_per_client`); 0 means any number.
  package var connectionsPerClient = HTTPLimits().connectionsPerClient
  /// The maximum size of the request line and headers, in bytes (`http_config.max_header_bytes`).
  package var headLimit = HTTPLimits().headSize
  /// How long clients may take (`http_config.read_timeout` and its siblings).
  package var timeouts = HTTPTimeouts()
  /// Allows characters in paths that cannot be printed (`disable_http_unprintable_char_filter`).
  package var allowsUnprintablePaths = false
  /// Rejects key names with `..` segments or leading or trailing spaces (unless `disable_kv_key_validation`).
  package var checksKeyNames = true
  /// Whether `/ui/` shows a page (`ui_config.enabled`).
  package var uiEnabled = false
  /// Directory of the files that are shown there instead of the built-in page (`ui_config.dir`).
  package var uiDirectory: String?
  /// The URL path of the web interface (`ui_config.content_path`), with slashes at both ends.
  package var uiPath = "/ui/"
  /// Settings that only some routes know.
  package var components = Components()
  /// What a token without rules may do: `allow` or `deny` (`acl.default_policy`).
  package var defaultPolicy = "allow"
  /// Whether services of the mesh may connect where no intention says otherwise (`default_intention_policy`).
  package var allowsIntentionsByDefault = true
  /// Whether listing keys needs the `list` permission (`acl.enable_key_list_policy`).
  package var enableKeyListPolicy = false
  /// The policy when no server can resolve a token (`acl.down_policy`).
  package var downPolicy = "extend-cache"
  /// Whether access control is on (`acl.enabled`).
  package var aclEnabled = false
  /// Whether namespaces are on (`tenancy.enabled`).
  package var hasTenancy = false
  /// The default namespace of the agent's partition.
  package var scope = Scope.default
  /// Whether nodes have network coordinates (`disable_coordinates`).
  package var coordinatesEnabled = true
  /// The token of requests that carry none (`acl.tokens.default`). Read for each such request.
  package var defaultToken: @Sendable () -> String = { "" }

  package init() {}

  package var limits: HTTPLimits { HTTPLimits(headSize: headLimit, connectionsPerClient: connectionsPerClient) }

  /// Whether all reloadable settings are equal.
  func hasReloadableValues(of other: HTTPSettings) -> Bool {
    responseHeaders.elementsEqual(other.responseHeaders) { $0 == $1 } && blockedEndpoints == other.blockedEndpoints
      && allowWriteFrom == other.allowWriteFrom && discoveryMaxStale == other.discoveryMaxStale
      && connectionsPerClient == other.connectionsPerClient
  }
}
