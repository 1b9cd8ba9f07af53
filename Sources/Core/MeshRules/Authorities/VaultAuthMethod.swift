package import Model

/// How servers log in to Vault: the option `AuthMethod`.
package struct VaultAuthMethod: Sendable {
  /// A credential that stands in the configuration, or in a file on each server.
  package enum Source: Sendable, Equatable {
    case value(Secret)
    case file(String)
  }

  package struct AWS: Sendable {
    package var role: String
    package var region: String
    package var serverID: String
    package var stsEndpoint: String
    /// "" for the credentials of the machine.
    package var accessKey: String
    package var secretKey: Secret
    package var sessionToken: Secret
  }

  package struct Azure: Sendable {
    package var role: String
    package var resource: String
    /// Select one of several managed identities.
    package var clientID: String
    package var objectID: String
  }

  package enum Login: Sendable {
    /// Sends these fields as they are.
    case fields([(name: String, source: Source)])
    case aws(AWS)
    /// With the identity token of a Compute Engine instance.
    case gce(role: String, serviceAccount: String)
    /// With a token that Google signs for a service account.
    case googleIAM(role: String, serviceAccount: String)
    case azure(Azure)
  }

  package static let serviceAccountToken = "/var/run/secrets/kubernetes.io/serviceaccount/token"

  /// Below `auth/`.
  package let mountPath: String
  package let login: Login

  /// The files that a login reads.
  package var files: [String] {
    guard case .fields(let fields) = login else { return [] }
    return fields.compactMap { if case .file(let path) = $0.source { path } else { nil } }
  }

  init(_ members: DynamicObject, refusesUnknown: Bool = false) throws(CAOptionError) {
    var reader = CAOptionReader(members)
    let type = try reader.word("Type")
    let path = try VaultOptions.path("MountPath", &reader)
    mountPath = path.isEmpty ? type : path
    var parameters = CAOptionReader(try reader.block("Params") ?? DynamicObject())
    login = try Self.login(type, &parameters)
    guard refusesUnknown else { return }
    try reader.refuseRest(except: [], of: "AuthMethod")
    for name in ["remove_secret_id_file_after_reading", "remove_jwt_after_reading"] where try parameters.flag(name) {
      throw CAOptionError("\(name) is not supported, because every login reads the file again: remove it")
    }
    try parameters.refuseRest(except: [], of: "the auth method \"\(type)\"")
  }

  private static func login(_ type: String, _ reader: inout CAOptionReader) throws(CAOptionError) -> Login {
    switch type {
    case "approle":
      guard let role = try source("role_id", file: "role_id_file_path", &reader) else {
        throw missing("role_id_file_path or role_id")
      }
      let secret = try source("secret_id", file: "secret_id_file_path", &reader)
      return .fields([("role_id", role)] + (secret.map { [("secret_id", $0)] } ?? []))
    case "jwt":
      guard let token = try source("jwt", file: "path", &reader) else { throw missing("path or jwt") }
      return .fields([("role", .value(Secret(try reader.text("role")))), ("jwt", token)])
    case "kubernetes":
      let token = try source("jwt", file: "token_path", &reader) ?? .file(serviceAccountToken)
      return .fields([("role", .value(Secret(try required("role", &reader)))), ("jwt", token)])
    case "aws": return .aws(try aws(&reader))
    case "gcp": return try google(&reader)
    case "azure": return try azure(&reader)
    default:
      throw CAOptionError(
        "unsupported AuthMethod.Type \(type.goQuoted): use approle, aws, azure, gcp, jwt or kubernetes")
    }
  }

  private static func aws(_ reader: inout CAOptionReader) throws(CAOptionError) -> AWS {
    guard ["", "iam"].contains(try reader.text("type")) else {
      throw CAOptionError("the auth method \"aws\" supports only the type iam: use a role of that type in Vault")
    }
    let aws = AWS(
      role: try reader.text("role"), region: try reader.word("region"), serverID: try reader.word("header_value"),
      stsEndpoint: try reader.word("sts_endpoint"), accessKey: try reader.word("access_key"),
      secretKey: Secret(try reader.word("secret_key")), sessionToken: Secret(try reader.word("session_token")))
    guard aws.accessKey.isEmpty == aws.secretKey.isEmpty else {
      throw CAOptionError("access_key and secret_key belong together: set both or neither")
    }
    return aws
  }

  private static func google(_ reader: inout CAOptionReader) throws(CAOptionError) -> Login {
    let role = try required("role", &reader)
    let type = try reader.text("type")
    let accounts = [try reader.word("service_account_email"), try reader.word("service_account")]
    let account = accounts.first { !$0.isEmpty }
    let token = try reader.text("jwt")
    if !token.isEmpty { return .fields([("role", .value(Secret(role))), ("jwt", .value(Secret(token)))]) }
    switch type {
    case "", "gce": return .gce(role: role, serviceAccount: account ?? "default")
    case "iam":
      guard let account else { throw missing("service_account_email") }
      return .googleIAM(role: role, serviceAccount: account)
    default: throw CAOptionError("unsupported type \(type.goQuoted) of the auth method \"gcp\": use gce or iam")
    }
  }

  private static func azure(_ reader: inout CAOptionReader) throws(CAOptionError) -> Login {
    let role = try required("role", &reader)
    guard try reader.text("jwt").isEmpty else {
      var fields: [(name: String, source: Source)] = []
      for name in ["role", "jwt", "subscription_id", "resource_group_name", "vm_name", "vmss_name", "resource_id"] {
        fields.append((name, .value(Secret(try reader.text(name)))))
      }
      return .fields(fields)
    }
    let azure = Azure(
      role: role, resource: try required("resource", &reader), clientID: try reader.word("client_id"),
      objectID: try reader.word("object_id"))
    guard azure.clientID.isEmpty || azure.objectID.isEmpty else {
      throw CAOptionError("both client_id and object_id are set: remove one")
    }
    return .azure(azure)
  }

  private static func source(
    _ name: String, file: String, _ reader: inout CAOptionReader
  ) throws(CAOptionError) -> Source? {
    let value = try reader.text(name)
    let path = try reader.text(file)
    if path.isEmpty { return value.isEmpty ? nil : .value(Secret(value)) }
    guard value.isEmpty else { throw CAOptionError("both \(name) and \(file) are set: remove one") }
    return .file(path)
  }

  private static func required(_ name: String, _ reader: inout CAOptionReader) throws(CAOptionError) -> String {
    let text = try reader.text(name)
    if text.isEmpty { throw missing(name) }
    return text
  }

  private static func missing(_ name: String) -> CAOptionError {
    CAOptionError("AuthMethod.Params is incomplete: set \(name)")
  }
}
