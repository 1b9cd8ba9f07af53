import Model
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes

/// `/v1/connect/ca/` and `/v1/agent/connect/ca/`: the cluster's certificate authority, and the certificates of services.
extension Endpoints {
  /// Reading also needs write permission: the configuration may contain a provider's credentials.
  private static let write = Route.Authorization.requires { _, _ in .operatorWrite }
  private static let leaf = Route.Authorization.requires { _, request in .serviceWrite(request.suffix) }

  static let certificateAuthority: [Endpoint] = [
    Endpoint(
      "/v1/connect/ca/roots", [.metaOnFailure],
      Route(
        .get, .open, in: .datacenter, AuthorityEndpoints.roots,
        doc: .init("Lists the mesh's root certificates, as JSON or PEM.", parameters: ["pem"]))),
    Endpoint(
      "/v1/connect/ca/configuration", [],
      Route(
        .get, write, in: .datacenter, AuthorityEndpoints.configuration,
        doc: .init("Shows the CA configuration, which may contain credentials.", needs: "operator:write")),
      Route(
        .put, write, in: .datacenter, AuthorityEndpoints.configure,
        doc: .init("Changes the CA configuration, which may rotate the root.", needs: "operator:write"))),
    Endpoint(
      "/v1/connect/ca/rotation", [],
      Route(
        .put, write, in: .datacenter, AuthorityEndpoints.rotate,
        doc: .init(
          "Creates a new root if `step` is `start`, and stops trusting the former roots if it is `finish`.",
          needs: "operator:write", parameters: ["step"], isAddition: true))),
    Endpoint(
      "/v1/agent/connect/ca/roots", [],
      Route(
        .get, .open, in: .datacenter, AuthorityEndpoints.agentRoots,
        doc: .init("Lists the root certificates from this agent's cache."))),
    Endpoint(
      "/v1/agent/connect/ca/leaf/", [],
      Route(
        .get, leaf, in: .namespace, AuthorityEndpoints.leaf,
        doc: .init("Returns a service's leaf certificate and private key.", suffix: ":service", needs: "service:write"))
    ),
  ]
}

enum AuthorityEndpoints {
  static func roots(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    let asPEM = request.query["pem"].flatMap { Bool(goText: $0) } ?? false
    exchange.read(ConnectCARoots(), options) { answer in
      guard asPEM else {
        return exchange.json(exchange.head(answer, options)) { answer.value.encodeJSON(&$0) }
      }
      let text = answer.value.certificates.joined()
      exchange.text(ResponseHead(.ok, .other("application/pem-certificate-chain")), text)
    }
  }

  /// The roots from the agent's cache, which is refreshed in the background.
  static func agentRoots(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var options = request.readOptions(exchange)
    if api.settings.usesCache, options.cache == nil { options.cache = CacheFreshness() }
    exchange.readCached(ConnectCARoots(), options) { [options] answer in
      exchange.json(exchange.head(meta: exchange.meta(answer, options))) { answer.value.encodeJSON(&$0) }
    }
  }

  static func configuration(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    exchange.read(ConnectCAConfigurationGet(), options) { answer in
      exchange.json { answer.value.encodeJSON(&$0) }
    }
  }

  static func configure(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    // Consul also accepts `force_without_cross_signing`, and ignores unknown fields.
    let configuration = try request.decode(CAConfiguration.self, DecodingContext(.registration))
    // A misspelt `Config` would reset every option.
    if configuration.config.isEmptyValue {
      _ = try request.decode(CAConfiguration.self, DecodingContext(.registration, refusesUnknown: true))
    }
    exchange.write(ConnectCAConfigurationSet(configuration), datacenter: request.datacenter) { exchange.empty() }
  }

  static func rotate(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    guard let step = RootRotationStep(rawValue: request.query["step"] ?? "") else {
      throw .badRequest("?step must be start or finish")
    }
    exchange.write(ConnectCARotate(step: step), datacenter: request.datacenter) { exchange.bool(true) }
  }

  static func leaf(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    let service = request.suffix
    if service.isEmpty { throw .server("The path names no service; use /v1/agent/connect/ca/leaf/SERVICE") }
    let call = api.components.required(LeafCertificates.self).certificate(
      for: ServiceName(service, in: request.scope), token: exchange.token, minIndex: options.minIndex,
      maxTime: options.maxTime, on: exchange.loop
    ) { result in
      switch result {
      case .failure(let error): exchange.fail(HTTPError(error))
      case .success(let answer):
        var head = ResponseHead()
        head.headers = [("X-Cache", "MISS"), ("X-Consul-Index", String(answer.index))]
        exchange.json(head) { answer.value.encodeJSON(&$0) }
      }
    }
    exchange.follow(call)
  }
}
