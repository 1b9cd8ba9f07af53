/// A way to log in with an identity from an external system.
public struct ACLAuthMethod: Record {
  public var maxTokenTTL = GoDuration.zero
  public var name = ""
  /// `jwt`, `oidc`, `kubernetes`, `aws-iam`.
  public var type = ""
  public var displayName = ""
  public var description = ""
  /// `local` or `global`; "" is local.
  public var tokenLocality = ""
  /// Names the tokens of logins, such as `${auth_method_name}-${value.user}`; "" leaves them without a name.
  public var tokenNameFormat = ""
  public var config = DynamicMap()
  /// The first rule that matches a login chooses the namespace of its token. Only auth methods in the default namespace
  /// have such rules.
  public var namespaceRules: [ACLNamespaceRule] = []
  public var scope = Scope.default
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}

  public static let schema = Schema<ACLAuthMethod>("structs.ACLAuthMethod") {
    $0.field("MaxTokenTTL", \.maxTokenTTL, [.omitEmpty, .durationText])
    $0.field("Name", \.name)
    $0.field("Type", \.type)
    $0.field("DisplayName", \.displayName, .omitEmpty)
    $0.field("Description", \.description, .omitEmpty)
    $0.field("TokenLocality", \.tokenLocality, .omitEmpty)
    $0.field("TokenNameFormat", \.tokenNameFormat, [.omitEmpty, .omitEmptyOnWire])
    $0.field("Config", \.config)
    $0.field("NamespaceRules", \.namespaceRules, .optIn)
    $0.scope(\.scope)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }
}

/// Maps the identity of a login to the namespace of its token.
public struct ACLNamespaceRule: Record {
  /// A filter expression over the identity's attributes; "" matches every login.
  public var selector = ""
  /// The namespace of the token. May contain `${…}`.
  public var bindNamespace = ""

  public init() {}

  public static let schema = Schema<ACLNamespaceRule>("structs.ACLAuthMethodNamespaceRule") {
    $0.field("Selector", \.selector, .omitEmpty)
    $0.field("BindNamespace", \.bindNamespace, .omitEmpty)
  }
}

/// An auth method in a list response, without its configuration.
public struct ACLAuthMethodListStub: Record {
  public var maxTokenTTL = GoDuration.zero
  public var name = ""
  public var type = ""
  public var displayName = ""
  public var description = ""
  public var tokenLocality = ""
  public var scope = Scope.default
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}
  public init(_ method: ACLAuthMethod) {
    maxTokenTTL = method.maxTokenTTL
    name = method.name
    type = method.type
    displayName = method.displayName
    description = method.description
    tokenLocality = method.tokenLocality
    scope = method.scope
    createIndex = method.createIndex
    modifyIndex = method.modifyIndex
  }

  public static let schema = Schema<ACLAuthMethodListStub>("structs.ACLAuthMethodListStub") {
    $0.field("MaxTokenTTL", \.maxTokenTTL, [.omitEmpty, .durationText])
    $0.field("Name", \.name)
    $0.field("Type", \.type)
    $0.field("DisplayName", \.displayName, .omitEmpty)
    $0.field("Description", \.description, .omitEmpty)
    $0.field("TokenLocality", \.tokenLocality, .omitEmpty)
    $0.scope(\.scope)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }
}

/// Maps the identity of a login to the roles, policies or identities of its token.
public struct ACLBindingRule: Record {
  public var id = ""
  public var description = ""
  public var authMethod = ""
  /// A filter expression over the identity's attributes; "" matches every login.
  public var selector = ""
  /// `service`, `role`, `node`, `policy`, `templated-policy`.
  public var bindType = ""
  /// May contain `${…}`.
  public var bindName = ""
  public var bindVars: ACLTemplatedPolicyVariables?
  public var scope = Scope.default
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}

  public static let schema = Schema<ACLBindingRule>("structs.ACLBindingRule") {
    $0.field("ID", \.id)
    $0.field("Description", \.description)
    $0.field("AuthMethod", \.authMethod)
    $0.field("Selector", \.selector)
    $0.field("BindType", \.bindType)
    $0.field("BindName", \.bindName)
    $0.field("BindVars", \.bindVars, .omitEmpty)
    $0.scope(\.scope)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }
}
