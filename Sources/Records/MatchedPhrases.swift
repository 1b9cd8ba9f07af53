/// The wording that is part of Consul's protocol, and therefore must not change.
///
/// Consul's errors travel as strings, in which it looks for substrings; we use `ErrorChain`. Everything that a program matches
/// or that is stored is listed here, with who depends on it. All other messages are written for people and may change.
/// "Scenarios" are the conformance scenarios recorded against Consul (Tests/conformance.txt).
package enum MatchedPhrase {
  // MARK: Leadership and routing

  /// Agents retry the request (docs/internals/wire/rpc.md, section 6). Our CLI matches it too.
  package static let noLeader = "No cluster leader"
  /// Our CLI matches it.
  package static let noServers = "No known Consul servers"
  /// Sent by Consul servers that have just lost leadership; our agents retry.
  package static let notLeader = "node is not the leader"
  /// Sent by Consul servers when the leader changed during a chunked write; our agents retry.
  package static let resubmitChunks = "please resubmit call for rechunking"
  /// Scenarios compare it.
  package static let noPathToDatacenter = "No path to datacenter"
  /// Sent by servers that lack an RPC method; our DNS server treats it as an empty result.
  package static let unknownMethod = "can't find method"
  package static let unknownEntryKind = "invalid config entry kind"

  // MARK: Rate limits

  /// Common to all rate limits of RPCs; our agents match it after the more specific phrases.
  package static let rateLimitExceeded = "rate limit exceeded"
  /// The calling agent's own limit. Agents map it to HTTP 429.
  package static let agentRateLimit = "RPC rate limit exceeded"
  /// One server's limit. Agents retry with another server, and map it to HTTP 429.
  package static let serverRateLimit = "\(rateLimitExceeded), try again later or \(tryAnotherServer)"
  /// The end of `serverRateLimit`, on which our agents switch servers.
  package static let tryAnotherServer = "against a different server"
  /// The leader's limit. Servers retry, and agents map it to HTTP 503.
  package static let leaderRateLimit =
    "\(rateLimitExceeded) for operation that can only be performed by the leader, try again later"
  /// The CA's signing limit. Agents map it to HTTP 429.
  package static let signingRateLimit = "Rate limit reached, try again later"
  /// Our own addition, in front of a rate limit phrase; our agents match it.
  package static let overloaded = "agent is overloaded"

  // MARK: ACLs

  /// Agents map it to HTTP 403, and scenarios compare it.
  package static let permissionDenied = "Permission denied"
  /// Agents map it to HTTP 403, and scenarios compare it.
  package static let aclNotFound = "ACL not found"
  /// Scenarios compare it, and our web UI matches its start.
  package static let tokenDoesNotExist = "token does not exist: \(aclNotFound)"
  /// Scenarios compare it.
  package static let aclDisabled = "ACL support disabled"
  /// Our agents match it to tell a cluster without tokens from an unknown token.
  package static let aclNotBootstrapped =
    "ACL system must be bootstrapped before making any requests that require authorization: \(aclNotFound)"
  /// Our agents map it to HTTP 409.
  package static let lockout =
    "no lasting management token would be left, and only a reset of the ACL bootstrap could make one: create another one first"

  /// Operators copy the index from this message into the file `acl-bootstrap-reset`.
  package static func bootstrapDone(resetIndex: UInt64) -> String {
    "ACL bootstrap no longer allowed (reset index: \(resetIndex))"
  }

  /// consul-k8s (`server-acl-init`) recognizes an existing policy by this error; the one for roles has the same form.
  ///
  /// - Parameter kind: "Policy" or "Role".
  package static func nameExists(kind: String, name: String) -> String {
    "Invalid \(kind): A \(kind) with Name \(name.goQuoted) already exists"
  }

  // MARK: Catalog, sessions and queries

  /// Our anti-entropy matches it, and scenarios compare it.
  package static let unknownServiceID = "Unknown service ID"
  /// The counterpart of `unknownServiceID`, kept for the agents that deregister checks.
  package static let unknownCheckID = "Unknown check ID"
  /// Kept for the clients that register their check again when a heartbeat fails with it.
  package static func notTTLCheck(_ id: String) -> String { "CheckID \"\(id)\" does not have associated TTL" }
  /// Our anti-entropy matches it, and scenarios compare it.
  package static let missingService = "Missing service registration"
  /// Our anti-entropy matches it to detect that the node itself was rejected.
  package static let nodeRejected = "failed inserting node"
  /// Patroni matches it at the start of a response body.
  package static let invalidSessionTTL = "Invalid Session TTL"
  /// Scenarios compare it.
  package static let invalidSession = "invalid session"
  /// In front of the error of a failed command. Patroni acts on how a response body begins, so these stay where Consul has them.
  package static let applyFailed = "raft apply failed: "
  package static let sessionApplyFailed = "apply failed: "
  /// Agents treat it as an empty result, not as a failure.
  package static let queryNotFound = "Query not found"
  /// Agents treat it as an empty result, not as a failure.
  package static let intentionNotFound = "Intention not found"
  /// Our agents treat it as an empty result, not as a failure.
  package static let groupNotFound = "there is no such sameness group"

  // MARK: Namespaces

  /// Our agents match these to choose the status.
  package static let unwritableNamespace = "cannot write to namespace"
  package static let overBudget = "over the budget of namespace"
  package static let overWriteRate = "over the write rate of namespace"

  // MARK: Service mesh

  /// Our agents match it to tell that the servers run without a service mesh.
  package static let meshDisabled = "Connect must be enabled in order to use this endpoint"
  /// One of the errors that Consul's agents exchange by name.
  package static let notPrimaryDatacenter = "not the primary datacenter"
  /// Our agents match it, fetch the CA roots again and send a new CSR.
  package static let differentTrustDomain = "different trust domain"

  /// Errors and hints that scenarios compare word for word.
  package enum Recorded {
    package static let missingNode = "Missing node registration"
    package static let missingSession = "missing session"
    package static let nodeRequired = "Must provide node"
    package static let keyRequired = "Must provide key"
    package static let invalidServiceAddress = "Invalid service address"
    package static let nodeIDLength = "Bad node ID: uuid string is wrong length"
    package static let policyNameRequired = "Invalid Policy: no Name is set"
    package static let roleNameRequired = "Invalid Role: no Name is set"
    package static let secretIsImmutable = "Changing a token's SecretID is not permitted"
    package static let anonymousTokenIsPermanent = "Delete operation not permitted on the anonymous token"
    package static let anonymousTokenHint =
      "The anonymous token is used implicitly when a request does not specify a token."
    package static let notALoginToken = "token wasn't created via login"

    package static func outdatedEnvoy(_ version: String) -> String {
      "Envoy \(version) is too old and is not supported by Consul"
    }
    package static func bodyLimitHint(option: String) -> String {
      " See https://developer.hashicorp.com/docs/agent/config/config-files#\(option)."
    }

    package static func unknownToken(_ id: String) -> String { "Cannot find token \(id.goQuoted)" }
    package static func unknownPolicy(_ id: String) -> String { "cannot find policy \(id)" }
    package static func unknownResource(_ name: String) -> String { "Invalid ACL resource requested: \"\(name)\"" }

    package static func unknownAccess(_ access: String, resource: String) -> String {
      "Invalid access level for \(resource) resource: \(access)"
    }

    /// - Parameter field: "name" or "ID".
    package static func unknownLink(kind: String, field: String, value: String) -> String {
      "No such ACL \(kind) with \(field) \(value.goQuoted)"
    }
  }

  /// Lines of the agent, the command line and checks that scenarios compare word for word.
  package enum Output {
    package static let agentRunning = "Consul agent running!"
    package static let noNodes = "No nodes match the given query - try expanding your search."
    package static let serverCertificateWarning = "==> WARNING: Server Certificates grants authority to become a"
    package static let unknownCipherSuite =
      "invalid TLS cipher suites: no matching Consul Agent TLS cipher suite found for"
    package static let ttlExpired = "TTL expired (last output before timeout follows): "
    package static let proxyCheckNotes = "Built-in proxy will heartbeat this check."

    package static func missingAuthority(for option: String) -> String {
      "\(option) set but no CA certificates were provided"
    }
  }

  /// The errors of transaction operations that scenarios compare word for word. `object` is `key "a"`, for example.
  package enum Txn {
    package static func missing(_ object: String) -> String { "\(object) doesn't exist" }
    package static func exists(_ object: String) -> String { "\(object) exists" }
    package static func stale(_ verb: String, _ object: String) -> String {
      "failed to \(verb) \(object), index is stale"
    }
    package static func unknownVerb(_ verb: String, kind: String) -> String { "unknown \(kind) operation: \(verb)" }

    /// - Parameter field: "index" or "session".
    package static func checkOfMissingKey(_ key: String, field: String) -> String {
      "failed to check \(field), key \(key.goQuoted) doesn't exist"
    }

    package static func indexDiffers(key: String, current: UInt64, expected: UInt64) -> String {
      "failed index check for key \(key.goQuoted), current modify index \(current) != \(expected)"
    }

    package static func sessionDiffers(key: String, current: String, expected: String) -> String {
      "failed session check for key \(key.goQuoted), current session \(current.goQuoted) != \(expected.goQuoted)"
    }
  }

  /// Strings in replicated records. A cluster that mixes Consul and Proconsul servers must store the same bytes whoever leads,
  /// and the hashes of policies and tokens cover their descriptions.
  package enum Stored {
    package static let globalManagementPolicy =
      "A built-in policy that grants read and write access to all Consul features"
    package static let globalReadOnlyPolicy = "A built-in policy that grants read-only access to all Consul features"
    package static let defaultNamespace = "Builtin Default Namespace"
    package static let defaultPartition = "Builtin Default Partition"
    package static let anonymousToken = "Anonymous Token"
    package static let initialManagementToken = "Initial Management Token"
    package static let bootstrapToken = "Bootstrap Token (Global Management)"
    package static let primaryRootName = "Consul CA Primary Cert"

    package static func autoConfigToken(node: String) -> String { "Auto Config Token for Node \(node.goQuoted)" }

    /// - Parameter method: "login" or "OIDC login".
    package static func loginToken(via method: String) -> String { "token created via \(method)" }

    /// Not stored, but covered by the policy's hash, which scenarios compare.
    package static func syntheticPolicy(template: String) -> String {
      "synthetic policy generated from templated policy: \(template)"
    }

    /// The output of a check of type `session`, which every server computes when it applies the log.
    package static func sessionCheckOutput(session: String, isValid: Bool) -> String {
      isValid ? "Session '\(session)' in force" : "Session '\(session)' is invalid"
    }
  }
}
