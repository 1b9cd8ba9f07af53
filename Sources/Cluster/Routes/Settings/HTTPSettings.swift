import Model
import ProconsulHTTPServer
import ProconsulKernel

/// What the agent's configuration says about the HTTP API.
package struct HTTPSettings: Sendable {
  /// Answers JSON with line breaks unless asked otherwise: development mode.
  package var prettyByDefault = false
  /// Headers that go with every answer (`http_config.response_headers`).
  package var responseHeaders: [(name: String, value: String)] = []
  /// Paths that start with one of these are refused (`http_config.block_endpoints`).
  package var blockedEndpoints: [String] = []
  /// Networks that may write; empty means all (`http_config.allow_write_http_from`).
  package var allowWriteFrom: [CIDR] = []
  /// Above zero, any server may answer reads of the catalog and of health that say nothing about consistency, as long as it
  /// is not further behind (`discovery_max_stale`).
  package var discoveryMaxStale = GoDuration.zero
  /// Whether nodes and services of other datacenters are shown with their WAN addresses (`translate_wan_addrs`).
  package var translatesWANAddresses = false
  /// Whether `?cached` is served from the agent's memory (`http_config.use_cache`).
  package var usesCache = true
  /// Whether the health of services is followed by streams (`use_streaming_backend`). On a server it shows in a header
  /// only.
  package var usesStreaming = true
  /// How long a blocking query waits when it does not say (`default_query_time`); at least 1 second.
  package var defaultQueryTime = GoDuration.minutes(5)
  /// How long a blocking query may wait (`max_query_time`).
  package var maxQueryTime = GoDuration.minutes(10)
  /// Requests that take longer are logged (`telemetry.slow_request_threshold`); zero logs none.
  package var slowThreshold = GoDuration.zero
  /// Bytes of a value of the key-value store (`limits.kv_max_value_size`).
  package var kvValueLimit = 512 * 1024
  /// Bytes of a transaction (`limits.txn_max_req_len`).
  package var transactionLimit = 512 * 1024
  /// Bytes of a snapshot archive. It lies on disk while it comes in.
  package var snapshotLimit = 1 << 40
  /// Where bodies lie for a moment that are too large for memory.
  package var temporaryDirectory = "/tmp"
  /// Bytes of any other body. Registrations take a few kilobytes; this only bounds memory.
  package var bodyLimit = 8 * 1024 * 1024
  /// Connections that one client address may hold (`limits.http_max_conns_per_client`); 0 means any number.
  package var connectionsPerClient = HTTPLimits().connectionsPerClient
  /// Bytes of the first lines of a request (`http_config.max_header_bytes`).
  package var headLimit = HTTPLimits().headSize
  /// Allows characters in paths that cannot be printed (`disable_http_unprintable_char_filter`).
  package var allowsUnprintablePaths = false
  /// Refuses names of keys that lead out of their folder, or begin or end with a space (unless `disable_kv_key_validation`).
  package var checksKeyNames = true
  /// Whether `/ui/` shows a page (`ui_config.enabled`).
  package var uiEnabled = false
  /// Directory of the files that are shown there instead of the built-in page (`ui_config.dir`).
  package var uiDirectory: String?
  /// Where the user interface lies (`ui_config.content_path`), with slashes at both ends.
  package var uiPath = "/ui/"
  /// Settings that only some routes know.
  package var components = Components()
  /// What a token without rules may do: `allow` or `deny` (`acl.default_policy`).
  package var defaultPolicy = "allow"
  /// Whether services of the mesh may connect where no intention says otherwise (`default_intention_policy`).
  package var allowsIntentionsByDefault = true
  /// Whether lists of keys need a right of their own (`acl.enable_key_list_policy`).
  package var enableKeyListPolicy = false
  /// What holds when no server can be asked about a token (`acl.down_policy`).
  package var downPolicy = "extend-cache"
  /// Whether access control is on (`acl.enabled`).
  package var aclEnabled = false
  /// Whether nodes have network coordinates (`disable_coordinates`).
  package var coordinatesEnabled = true
  /// The token of requests that carry none (`acl.tokens.default`). Read for each such request.
  package var defaultToken: @Sendable () -> String = { "" }

  package init() {}

  package var limits: HTTPLimits { HTTPLimits(headSize: headLimit, connectionsPerClient: connectionsPerClient) }

  /// Whether both say the same about everything that can change while the agent runs.
  func hasReloadableValues(of other: HTTPSettings) -> Bool {
    responseHeaders.elementsEqual(other.responseHeaders) { $0 == $1 } && blockedEndpoints == other.blockedEndpoints
      && allowWriteFrom == other.allowWriteFrom && discoveryMaxStale == other.discoveryMaxStale
      && connectionsPerClient == other.connectionsPerClient
  }
}
