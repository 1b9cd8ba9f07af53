/// A secret and the permissions that it grants.
public struct ACLToken: Record {
  /// The accessor of the token used for requests that carry none.
  public static let anonymousAccessor = "00000000-0000-0000-0000-000000000002"
  public static let anonymousSecret = Secret("anonymous")

  /// Whether this secret selects the anonymous token, by being empty or by naming it.
  public static func isAnonymous(secret: String) -> Bool { secret.isEmpty || secret == anonymousSecret.revealed }

  /// The public id.
  public var accessorID = ""
  public var secretID = Secret()
  /// A label for people; it need not be unique.
  public var name = ""
  public var description = ""
  public var policies: [ACLLink] = []
  public var roles: [ACLLink] = []
  public var serviceIdentities: [ACLServiceIdentity] = []
  public var nodeIdentities: [ACLNodeIdentity] = []
  public var templatedPolicies: [ACLTemplatedPolicy] = []
  /// Whether the token exists only in this datacenter.
  public var local = false
  /// The auth method that created it; "" if an operator did.
  public var authMethod = ""
  /// The namespace of the auth method, if it differs from the token's namespace.
  public var authMethodNamespace = ""
  /// Nil if the token never expires.
  public var expirationTime: Timestamp?
  /// The requested lifetime. Only set in requests; servers convert it to `expirationTime`.
  public var expirationTTL = GoDuration.zero
  public var createTime = Timestamp()
  /// A disabled token is rejected like an unknown one. In an update, nil keeps the current setting. False is never
  /// stored.
  public var disabled: Bool?
  /// Set while agents record the permissions that the token uses. Updates do not change it.
  public var recording: ACLTokenRecording?
  /// Embedded rules, which only tokens of older releases have; see `replaceOwnRules`.
  public var ownRules = ""
  public var hash = Bytes()
  public var scope = Scope.default
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}

  /// Whether the token is rejected although it exists.
  public var isDisabled: Bool { disabled == true }

  /// Whether the token has expired at `now`.
  public func isExpired(at now: Timestamp) -> Bool { expirationTime.map { $0 <= now } ?? false }

  /// The digest of the token's name, description and grants.
  public var contentHash: Bytes {
    var hash = BLAKE2b()
    hash.update(name)
    hash.update(description)
    hash.update(local ? "local" : "global")
    for link in policies { hash.update(link.id) }
    for link in roles { hash.update(link.id) }
    hash.update(serviceIdentities, nodeIdentities, templatedPolicies)
    if isDisabled { hash.update("disabled") }
    if let recording { hash.update("recorded since \(recording.since)") }
    return Bytes(hash.digest())
  }

  public static let schema = Schema<ACLToken>("structs.ACLToken") {
    $0.field("AccessorID", \.accessorID)
    $0.field("SecretID", \.secretID)
    $0.field("Name", \.name, [.omitEmpty, .omitEmptyOnWire])
    $0.field("Description", \.description)
    $0.field("Policies", \.policies, .omitEmpty)
    $0.field("Roles", \.roles, .omitEmpty)
    $0.field("ServiceIdentities", \.serviceIdentities, .omitEmpty)
    $0.field("NodeIdentities", \.nodeIdentities, .omitEmpty)
    $0.field("TemplatedPolicies", \.templatedPolicies, .omitEmpty)
    $0.field("Local", \.local)
    $0.field("AuthMethod", \.authMethod, .omitEmpty)
    $0.field("AuthMethodNamespace", \.authMethodNamespace, .optIn)
    $0.field("ExpirationTime", \.expirationTime, .omitEmpty)
    $0.field("ExpirationTTL", \.expirationTTL, [.omitEmpty, .durationText])
    $0.field("CreateTime", \.createTime)
    $0.field("Disabled", \.disabled, [.omitEmpty, .omitEmptyOnWire])
    $0.field("Recording", \.recording, [.omitEmpty, .omitEmptyOnWire])
    $0.field("Rules", \.ownRules, [.onlyOnWire, .omitEmptyOnWire])
    $0.field("Hash", \.hash)
    $0.scope(\.scope)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }
}

/// A recording of the permissions that a token uses.
public struct ACLTokenRecording: Record {
  /// When the recording started. This also distinguishes the recordings of one token.
  public var since = Timestamp()

  public init() {}

  public static let schema = Schema<ACLTokenRecording>("ACLTokenRecording") { $0.field("Since", \.since) }
}

extension BLAKE2b {
  mutating func update(
    _ services: [ACLServiceIdentity], _ nodes: [ACLNodeIdentity], _ templates: [ACLTemplatedPolicy]
  ) {
    for identity in services {
      update(identity.serviceName)
      for datacenter in identity.datacenters { update(datacenter) }
    }
    for identity in nodes {
      update(identity.nodeName)
      update(identity.datacenter)
    }
    for template in templates {
      update(template.templateID)
      update(template.templateName)
      if let variables = template.templateVariables { update(variables.name) }
      for datacenter in template.datacenters { update(datacenter) }
    }
  }
}
