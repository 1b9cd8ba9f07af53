package import Model
package import ProconsulOutbound

/// Gets a token from Microsoft Entra ID with the first complete set of credentials, in this order: a client secret from
/// the query or the `ARM_` variables, a client secret from the `AZURE_` variables, a workload identity, a managed
/// identity. Explicit values take precedence over environment variables.
package struct AzureCredentials: Sendable {
  private let tenant: String?
  private let client: String?
  private let secret: Secret?
  /// The option names of the tenant, client and secret, as error messages show them.
  private var names = "tenant_id, client_id and secret_access_key"

  private var authority = "https://login.microsoftonline.com"

  /// Empty strings are treated as absent values.
  ///
  /// - Parameter authority: the URL of Entra ID in the cloud that is used.
  package init(tenant: String, client: String, secret: Secret, authority: String) {
    self.tenant = tenant.isEmpty ? nil : tenant
    self.client = client.isEmpty ? nil : client
    self.secret = secret.isEmpty ? nil : secret
    self.authority = authority
    names = "tenant_id, service_principal_id and service_principal_secret"
  }

  init(_ settings: inout QuerySettings) {
    tenant = settings.optional("tenant_id")
    client = settings.optional("client_id")
    secret = settings.secret("secret_access_key")
  }

  package func accessToken(for resource: String, on host: any DiscoveryHost, retry: RetryRule)
    async throws(DiscoveryError) -> Secret
  {
    try await Lookup(host, secrets: [], retry: retry).run { try await accessToken(for: resource, $0) }
  }

  /// - Parameter resource: the URL of the API that the token is for.
  func accessToken(for resource: String, _ lookup: Lookup) async throws -> Secret {
    func signIn(_ tenant: String, _ client: String, _ proof: Parameters) async throws -> Secret {
      let authority = lookup.variable("AZURE_AUTHORITY_HOST") ?? self.authority
      let url = "\(authority.withoutFinalSlash)/\(FormEncoding.escape(tenant))/oauth2/v2.0/token"
      let form =
        [("grant_type", "client_credentials"), ("client_id", client), ("scope", "\(resource)/.default")] + proof
      return try await lookup.accessToken(in: lookup.json(.post(url, form: form)))
    }
    let tenant = tenant ?? lookup.variable("ARM_TENANT_ID")
    let client = client ?? lookup.variable("ARM_CLIENT_ID")
    if let tenant, let client, let secret = secret?.revealed ?? lookup.variable("ARM_CLIENT_SECRET") {
      return try await signIn(tenant, client, [("client_secret", lookup.use(Secret(secret)))])
    }
    let ownClient = self.client ?? lookup.variable("AZURE_CLIENT_ID") ?? client
    if let tenant = self.tenant ?? lookup.variable("AZURE_TENANT_ID") ?? tenant, let ownClient {
      if let secret = secret?.revealed ?? lookup.variable("AZURE_CLIENT_SECRET") {
        return try await signIn(tenant, ownClient, [("client_secret", lookup.use(Secret(secret)))])
      }
      if let path = lookup.variable("AZURE_FEDERATED_TOKEN_FILE") {
        let assertion = lookup.use(Secret(try await lookup.text(ofFile: path).trimmed))
        let type = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"
        return try await signIn(tenant, ownClient, [("client_assertion_type", type), ("client_assertion", assertion)])
      }
      guard lookup.variable("AZURE_CLIENT_CERTIFICATE_PATH") == nil else {
        throw DiscoveryError(
          "AZURE_CLIENT_CERTIFICATE_PATH is not supported: use a client secret or a managed identity")
      }
    }
    do {
      return try await lookup.accessToken(
        in: lookup.metadataJSON(managedIdentity(client ?? ownClient, resource, lookup)))
    } catch {
      throw DiscoveryError(
        "no credentials (\(error)): assign a managed identity, or set all of \(names)"
      )
    }
  }

  /// - Parameter client: selects a user-assigned identity.
  private func managedIdentity(_ client: String?, _ resource: String, _ lookup: Lookup) -> OutboundRequest {
    let parameters: Parameters = [("resource", resource), ("client_id", client)]
    // App Service and Container Apps have a service of their own.
    if let url = lookup.variable("IDENTITY_ENDPOINT"), let proof = lookup.variable("IDENTITY_HEADER") {
      return .get(
        url, [("api-version", "2019-08-01")] + parameters, headers: [("X-IDENTITY-HEADER", lookup.use(Secret(proof)))])
    }
    let base = lookup.variable("AZURE_POD_IDENTITY_AUTHORITY_HOST") ?? "http://169.254.169.254"
    return .get(
      "\(base.withoutFinalSlash)/metadata/identity/oauth2/token", [("api-version", "2018-02-01")] + parameters,
      headers: [("Metadata", "true")])
  }
}
