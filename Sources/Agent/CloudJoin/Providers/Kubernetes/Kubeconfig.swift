import Basics
import Model
import ProconsulOutbound

/// The cluster and user of the current context in a kubeconfig file.
struct Kubeconfig {
  private let path: String
  private let lookup: Lookup
  private let cluster: Dynamic
  private let user: Dynamic

  init(path: String, _ lookup: Lookup) async throws {
    self.path = path
    self.lookup = lookup
    let text = try await lookup.text(ofFile: path)
    let file: Dynamic
    do {
      file = try YAMLDocument.parse(text)
    } catch {
      throw DiscoveryError("\(path): \(error)")
    }
    func entry(_ kind: String, _ name: String) throws -> Dynamic {
      guard let found = file.list("\(kind)s").first(where: { $0["name"]?.string == name }) else {
        throw DiscoveryError("\(path) has no \(kind) named \(name.goQuoted)")
      }
      return found[kind] ?? [:]
    }
    guard let current = file["current-context"]?.text else { throw DiscoveryError("\(path) has no current-context") }
    let context = try entry("context", current)
    cluster = try entry("cluster", context["cluster"]?.string ?? "")
    user = try context["user"]?.text.map { try entry("user", $0) } ?? [:]
  }

  /// Reads the files that the context names, and runs its credential plugin.
  func server() async throws -> KubernetesServer {
    let written = cluster["server"]?.string ?? ""
    let url = written.contains("://") ? written : "https://\(written)"
    guard WebAddress(url) != nil else { throw DiscoveryError("the cluster in \(path) has no valid server") }
    var server = KubernetesServer(url: url.withoutFinalSlash)
    if let proxy = cluster["proxy-url"]?.text {
      server.route.proxy = .server(try HTTPProxy(proxy, source: "proxy-url in \(path)"))
    }
    server.route.serverName = cluster["tls-server-name"]?.text
    if cluster["insecure-skip-tls-verify"]?.bool == true { server.route.trust = .unverified }
    let authorities = try await pem("certificate-authority", in: cluster)
    if let authorities {
      guard server.route.trust != .unverified else {
        throw DiscoveryError("\(path) has both a CA and insecure-skip-tls-verify: remove one")
      }
      server.route.trust = .authorities(authorities)
    }
    try await addCredentials(to: &server, authorities: authorities)
    return server
  }

  private func addCredentials(to server: inout KubernetesServer, authorities: String?) async throws {
    for key in ["auth-provider", "username", "as", "as-uid", "as-groups", "as-user-extra"] {
      guard let value = user[key], ![.null, "", [], [:]].contains(value) else { continue }
      throw DiscoveryError("\(key) in \(path) is not supported: use a token, a client certificate or an exec plugin")
    }
    var certificate = try await pem("client-certificate", in: user)
    var key = try await pem("client-key", in: user)
    var token = user["token"]?.text
    // The file is renewed, so it takes precedence.
    if let file = user["tokenFile"]?.text { token = try await lookup.text(ofFile: resolved(file)) }
    if token == nil, certificate == nil, let plugin = user["exec"], plugin != .null {
      let status = try await credentials(from: plugin, server: server.url, authorities: authorities)
      token = status["token"]?.text
      certificate = status["clientCertificateData"]?.text
      key = status["clientKeyData"]?.text
      guard token ?? certificate != nil else {
        throw DiscoveryError("the exec plugin of \(path) printed neither a token nor a certificate")
      }
    }
    if let token { server.useToken(token, lookup) }
    switch (certificate, key) {
    case (let certificate?, let key?): server.route.identity = .pem(certificate: certificate, key: Secret(key))
    case (nil, nil): break
    default: throw DiscoveryError("the user in \(path) has only one of client certificate and key: add the other")
    }
  }

  /// Runs a credential plugin, and returns the `status` of the `ExecCredential` that it prints.
  private func credentials(from plugin: Dynamic, server: String, authorities: String?) async throws -> Dynamic {
    guard let program = plugin["command"]?.text, let version = plugin["apiVersion"]?.text else {
      throw DiscoveryError("exec in \(path) lacks command or apiVersion")
    }
    guard plugin["interactiveMode"]?.string != "Always" else {
      throw DiscoveryError("the exec plugin of \(path) needs a terminal, and an agent has none: use other credentials")
    }
    var specification = DynamicObject([("interactive", false)])
    if plugin["provideClusterInfo"]?.bool == true {
      var details = DynamicObject([("server", .string(server))])
      details["certificate-authority-data"] = authorities.map { .string(Base64.encode(Array($0.utf8))) }
      for key in ["tls-server-name", "insecure-skip-tls-verify", "proxy-url"] { details[key] = cluster[key] }
      let own = cluster.list("extensions").first { $0["name"]?.string == "client.authentication.k8s.io/exec" }
      details["config"] = own?["extension"]
      specification["cluster"] = .object(details)
    }
    let request: Dynamic = ["apiVersion": .string(version), "kind": "ExecCredential", "spec": .object(specification)]
    var variables = ["KUBERNETES_EXEC_INFO": request.json]
    for variable in plugin.list("env") {
      guard let name = variable["name"]?.text else { continue }
      let value = Self.word(variable["value"] ?? "")
      variables[name] = Redaction.isSecret(name: name) ? lookup.use(Secret(value)) : value
    }
    let command = [program.contains("/") ? resolved(program) : program] + plugin.list("args").map(Self.word)
    for secret in ProgramProvider.secrets(in: command) { lookup.use(secret) }
    let output = try await lookup.output(of: command, variables: variables)
    guard let credential = try? Dynamic(json: output), credential["kind"]?.string == "ExecCredential",
      let status = credential["status"]
    else { throw DiscoveryError("the exec plugin of \(path) printed no ExecCredential") }
    return status
  }

  /// An argument or variable, which YAML may have read as a boolean.
  private static func word(_ value: Dynamic) -> String { value.string ?? (value == .null ? "" : value.json) }

  /// The PEM text in `KEY-data`, or else in the file that `KEY` names.
  private func pem(_ key: String, in section: Dynamic) async throws -> String? {
    if let data = section["\(key)-data"]?.text {
      guard case .success(let bytes) = Base64.decode(data.filter { !$0.isWhitespace }) else {
        throw DiscoveryError("\(key)-data in \(path) is not base64")
      }
      return String(decoding: bytes, as: UTF8.self)
    }
    guard let file = section[key]?.text else { return nil }
    return try await lookup.text(ofFile: resolved(file))
  }

  /// Relative paths begin at the folder of the kubeconfig.
  private func resolved(_ file: String) -> String {
    guard !file.hasPrefix("/"), let slash = path.lastIndex(of: "/") else { return file }
    return "\(path[...slash])\(file)"
  }
}
