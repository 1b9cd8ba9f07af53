import ConsulClient
import Model

/// `consul acl auth-method …`
enum ACLAuthMethodCommands {
  static let group = CommandGroup(
    usage: "Usage: consul acl auth-method <subcommand> [options] [args]",
    about: """
      Manages auth methods, which verify identities for logins.

          $ consul acl auth-method create -type jwt -name ci -config @ci.json
          $ consul acl auth-method list
      """,
    entries: [
      .command("create", "Creates an auth method") { create },
      .command("delete", "Deletes an auth method with its binding rules and tokens") { delete },
      .command("list", "Lists the auth methods") { list },
      .command("read", "Shows an auth method") { read },
      .command("update", "Updates an auth method") { update },
    ])

  private static let name = Flag.string("name", "Name of the auth method.")
  private static let type = Flag.string("type", "Type: aws-iam, jwt, kubernetes or oidc.")
  private static let description = Flag.optional(
    "description", placeholder: "string", "Description of the auth method.")
  private static let displayName = Flag.optional(
    "display-name", placeholder: "string", "Name to display in the UI.")
  private static let maxTokenTTL = Flag.duration("max-token-ttl", "Lifetime of tokens created by a login.")
  private static let tokenLocality = Flag.optional(
    "token-locality", placeholder: "string", "Scope of tokens created by a login: local (default) or global.")
  private static let tokenNameFormat = Flag.optional(
    "token-name-format", placeholder: "string",
    "Name of tokens created by a login, such as ${auth_method_name}-${value.user}.")
  private static let config = Flag.string(
    "config", "Type-specific configuration as JSON; @FILE reads it from a file, - from standard input.")
  private static let kubernetesHost = Flag.string("kubernetes-host", "Address of the Kubernetes API. [kubernetes]")
  private static let kubernetesCA = Flag.string(
    "kubernetes-ca-cert", "CA certificate (PEM) of the Kubernetes API; @FILE reads it from a file. [kubernetes]")
  private static let kubernetesToken = Flag.string(
    "kubernetes-service-account-jwt", "Service account JWT with access to the TokenReview API. [kubernetes]")
  private static let namespaceSelector = Flag.string(
    "namespace-rule-selector",
    "Filter expression that selects the logins to which -namespace-rule-bind-namespace applies; by default "
      + "all logins.")
  private static let boundNamespace = Flag.string(
    "namespace-rule-bind-namespace", "Namespace of the tokens created by a login, such as ${value.team}.")
  private static let noMerge = Flag.bool(
    "no-merge", "Replace the existing auth method instead of merging the flags into it.")

  private static let contents = [
    name.any, description.any, displayName.any, maxTokenTTL.any, tokenLocality.any, tokenNameFormat.any, config.any,
    kubernetesHost.any,
    kubernetesCA.any, kubernetesToken.any, namespaceSelector.any, boundNamespace.any,
  ]

  private static func show(_ method: ACLAuthMethod, _ invocation: Invocation) throws {
    try ACLFormat(invocation).print(
      ACLFormat.json(method), ACLAuthMethodFormat.text(method, showsMeta: invocation[ACLFormat.meta]),
      invocation.console)
  }

  /// The settings from flags; nil if none are given.
  private static func settings(_ invocation: Invocation) throws -> DynamicMap? {
    guard !invocation[config].isEmpty else { return nil }
    let bytes: [UInt8]
    do {
      bytes = try invocation.text(of: invocation[config])
    } catch {
      throw CommandFailure("Error loading configuration file: \(error)")
    }
    do throws(JSONError) {
      if case .object(let members) = try Dynamic(json: bytes) { return DynamicMap(members) }
    } catch {
      throw CommandFailure("Error parsing JSON configuration file: \(error.description(in: bytes))")
    }
    throw CommandFailure("Error parsing JSON configuration file: it is not an object")
  }

  private static func authority(_ invocation: Invocation) throws -> String {
    do {
      return String(wire: try invocation.text(of: invocation[kubernetesCA]))
    } catch {
      throw CommandFailure("Invalid '-kubernetes-ca-cert' value: \(error)")
    }
  }

  /// Applies the flags other than the settings.
  private static func apply(_ invocation: Invocation, to method: inout ACLAuthMethod) {
    if let text = invocation[description] { method.description = text }
    if let text = invocation[displayName] { method.displayName = text }
    if let text = invocation[tokenLocality] { method.tokenLocality = text }
    if let text = invocation[tokenNameFormat] { method.tokenNameFormat = text }
    if invocation[maxTokenTTL] > .zero { method.maxTokenTTL = invocation[maxTokenTTL] }
    var rule = ACLNamespaceRule()
    rule.selector = invocation[namespaceSelector]
    rule.bindNamespace = invocation[boundNamespace]
    if !rule.isEmptyValue { method.namespaceRules = [rule] }
  }

  /// The settings of the type `kubernetes`, which have their own flags.
  private static func kubernetes(_ invocation: Invocation) throws -> DynamicMap {
    for flag in [kubernetesHost, kubernetesCA, kubernetesToken] where invocation[flag].isEmpty {
      throw CommandFailure("Missing required '-\(flag.name)' flag")
    }
    var settings = DynamicMap()
    settings["Host"] = .string(invocation[kubernetesHost])
    settings["CACert"] = .string(try authority(invocation))
    settings["ServiceAccountJWT"] = .string(invocation[kubernetesToken])
    return settings
  }

  static var create: Command {
    Command(
      usage: "Usage: consul acl auth-method create -name NAME -type TYPE [options]",
      about: """
        Creates an auth method.

            $ consul acl auth-method create -type kubernetes -name cluster-1 -kubernetes-host https://k8s.example.com:8443 \\
                -kubernetes-ca-cert @ca.crt -kubernetes-service-account-jwt "$REVIEWER"
        """,
      clientFlags: ClientFlags.query, flags: ACLFlags.output + contents + [type.any]
    ) { invocation in
      try invocation.require(type, name)
      var method = ACLAuthMethod()
      method.name = invocation[name]
      method.type = invocation[type]
      apply(invocation, to: &method)
      if let settings = try settings(invocation) {
        method.config = settings
      } else if method.type == "kubernetes" {
        method.config = try kubernetes(invocation)
      }
      let made = try await invocation.withClient("Failed to create new auth method") { [method] in
        try await $0.acl.create(method)
      }
      try show(made, invocation)
      return 0
    }
  }

  static var read: Command {
    Command(
      usage: "Usage: consul acl auth-method read -name NAME [options]", about: "Shows an auth method.",
      clientFlags: ClientFlags.query, flags: ACLFlags.output + [name.any]
    ) { invocation in
      let name = invocation[self.name]
      if name.isEmpty { throw CommandFailure("Missing -name") }
      try show(try await find(name, invocation, "Error reading auth method \(name.goQuoted)"), invocation)
      return 0
    }
  }

  private static func find(_ name: String, _ invocation: Invocation, _ failure: String) async throws -> ACLAuthMethod {
    let found = try await invocation.withClient(failure) { try await $0.acl.authMethod(name, invocation.queryOptions) }
    guard let found else { throw CommandFailure("Auth method not found with name \(name.goQuoted)") }
    return found
  }

  static var list: Command {
    Command(
      usage: "Usage: consul acl auth-method list [options]", about: "Lists the auth methods.",
      clientFlags: ClientFlags.query, flags: ACLFlags.output
    ) { invocation in
      let format = try ACLFormat(invocation)
      let methods = try await invocation.withClient("Failed to retrieve the auth method list") {
        try await $0.acl.authMethods(invocation.queryOptions)
      }
      if methods.isEmpty, format == .pretty { return 0 }
      format.print(
        ACLFormat.json(methods), ACLAuthMethodFormat.text(methods, showsMeta: invocation[ACLFormat.meta]),
        invocation.console)
      return 0
    }
  }

  static var update: Command {
    Command(
      usage: "Usage: consul acl auth-method update -name NAME [options]",
      about: "Updates an auth method. Fields that you pass no flag for keep their value, unless you pass -no-merge.",
      clientFlags: ClientFlags.query, flags: ACLFlags.output + contents + [noMerge.any]
    ) { invocation in
      let name = invocation[self.name]
      if name.isEmpty { throw CommandFailure("Missing -name: pass the name of the auth method to update") }
      let current = try await find(name, invocation, "Error when retrieving current auth method")
      var method = current
      if invocation[noMerge] {
        method = ACLAuthMethod()
        method.name = name
        method.type = current.type
      }
      apply(invocation, to: &method)
      if let settings = try settings(invocation) {
        method.config = settings
      } else if method.type == "kubernetes" {
        try changeKubernetes(&method, invocation)
      }
      let changed = try await invocation.withClient("Error updating auth method \(name.goQuoted)") { [method] in
        try await $0.acl.update(method)
      }
      try show(changed, invocation)
      return 0
    }
  }

  private static func changeKubernetes(_ method: inout ACLAuthMethod, _ invocation: Invocation) throws {
    if invocation[noMerge] {
      method.config = try kubernetes(invocation)
      return
    }
    if !invocation[kubernetesHost].isEmpty { method.config["Host"] = .string(invocation[kubernetesHost]) }
    if !invocation[kubernetesCA].isEmpty { method.config["CACert"] = .string(try authority(invocation)) }
    if !invocation[kubernetesToken].isEmpty {
      method.config["ServiceAccountJWT"] = .string(invocation[kubernetesToken])
    }
  }

  static var delete: Command {
    Command(
      usage: "Usage: consul acl auth-method delete -name NAME [options]",
      about: "Deletes an auth method with its binding rules and all tokens created by its logins.",
      clientFlags: ClientFlags.query, flags: ClientFlags.tenancy + [name.any, LockoutFlag.flag.any]
    ) { invocation in
      let name = invocation[self.name]
      if name.isEmpty { throw CommandFailure("Missing -name") }
      try await LockoutFlag.change("Error deleting auth method \(name.goQuoted)", invocation) {
        try await $0.deleteAuthMethod(name)
      }
      invocation.console.out("Auth method \(name.goQuoted) deleted successfully")
      return 0
    }
  }
}
