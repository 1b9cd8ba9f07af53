import Model
import ProconsulMeshRules
import Testing

@Suite struct JWTProvidersRulesTests {
  static let refused: [Refusal] = [
    Refusal(
      #"{"Kind": "jwt-provider"}"#,
      "Name is required"),
    Refusal(
      #"{"Kind": "jwt-provider", "Name": "okta"}"#,
      "tokens cannot be verified without keys; add a JSONWebKeySet"),
    Refusal(
      #"{"Kind": "jwt-provider", "Name": "okta", "JSONWebKeySet": {}}"#,
      "JSONWebKeySet needs a single source; set either Local or Remote"),
    Refusal(
      #"{"Kind": "jwt-provider", "Name": "okta", "JSONWebKeySet": {"Local": {}}}"#,
      "JSONWebKeySet.Local needs a single source; set either JWKS or Filename"),
    Refusal(
      #"{"Kind": "jwt-provider", "Name": "okta", "JSONWebKeySet": {"Local": {"JWKS": "%%%"}}}"#,
      "JSONWebKeySet.Local.JWKS cannot be decoded; encode the key set in base64"),
    Refusal(
      #"""
      {"Kind": "jwt-provider", "Name": "okta", "JSONWebKeySet": {"Local": {"JWKS": "eyJrZXlzIjogW119",
      "Filename": "/a"}}}
      """#,
      "JSONWebKeySet.Local needs a single source; set either JWKS or Filename"),
    Refusal(
      #"{"Kind": "jwt-provider", "Name": "okta", "JSONWebKeySet": {"Remote": {}}}"#,
      "JSONWebKeySet.Remote has no URI; set the URL of the key set"),
    Refusal(
      #"{"Kind": "jwt-provider", "Name": "okta", "JSONWebKeySet": {"Remote": {"URI": "not a uri"}}}"#,
      "JSONWebKeySet.Remote.URI \"not a uri\" has no scheme; use a URL such as https://example.com/jwks.json"),
    Refusal(
      #"""
      {"Kind": "jwt-provider", "Name": "okta", "JSONWebKeySet": {"Local": {"Filename": "/a"}, "Remote": {
      "URI": "https://a.example.com"}}}
      """#,
      "JSONWebKeySet needs a single source; set either Local or Remote"),
    Refusal(
      #"""
      {"Kind": "jwt-provider", "Name": "okta", "JSONWebKeySet": {"Remote": {"URI": "https://a.example.com",
      "RetryPolicy": {"NumRetries": 2, "RetryPolicyBackOff": {"BaseInterval": "10s", "MaxInterval": "1s"}}}}}
      """#,
      "RetryPolicyBackOff.MaxInterval is shorter than BaseInterval; raise it, or omit it"),
    Refusal(
      #"""
      {"Kind": "jwt-provider", "Name": "okta", "JSONWebKeySet": {"Remote": {"URI": "https://a.example.com",
      "JWKSCluster": {"DiscoveryType": "MAGIC"}}}}
      """#,
      "unknown JWKSCluster.DiscoveryType \"MAGIC\"; use STRICT_DNS, LOGICAL_DNS, STATIC, EDS or ORIGINAL_DST"),
    Refusal(
      #"""
      {"Kind": "jwt-provider", "Name": "okta", "JSONWebKeySet": {"Local": {"Filename": "/a"}}, "Locations": [{}]}
      """#,
      "1 error occurred:\n\t* a location is a single Header, QueryParam or Cookie; list each separately\n\n"),
    Refusal(
      #"""
      {"Kind": "jwt-provider", "Name": "okta", "JSONWebKeySet": {"Local": {"Filename": "/a"}}, "Locations": [{
      "Header": {}}]}
      """#,
      "1 error occurred:\n\t* a Header location has no Name; name the header that carries the token\n\n"),
    Refusal(
      #"""
      {"Kind": "jwt-provider", "Name": "okta", "JSONWebKeySet": {"Local": {"Filename": "/a"}}, "Locations": [{
      "QueryParam": {}}]}
      """#,
      "1 error occurred:\n\t* a QueryParam location has no Name; name the parameter that carries the token\n\n"),
    Refusal(
      #"""
      {"Kind": "jwt-provider", "Name": "okta", "JSONWebKeySet": {"Local": {"Filename": "/a"}}, "Locations": [{
      "Cookie": {}}]}
      """#,
      "1 error occurred:\n\t* a Cookie location has no Name; name the cookie that carries the token\n\n"),
    Refusal(
      #"""
      {"Kind": "jwt-provider", "Name": "okta", "JSONWebKeySet": {"Local": {"Filename": "/a"}}, "Forwarding": {
      "PadForwardPayloadHeader": true}}
      """#,
      "Forwarding has no HeaderName; name the header that should carry the payload"),
    Refusal(
      #"""
      {"Kind": "jwt-provider", "Name": "okta", "JSONWebKeySet": {"Remote": {"URI": "https://a.example.com",
      "JWKSCluster": {"TLSCertificates": {}}}}}
      """#,
      "JWKSCluster.TLSCertificates needs a single source; set either TrustedCA or CaCertificateProviderInstance"),
    Refusal(
      #"{"Kind": "jwt-provider", "Name": "okta", "JSONWebKeySet": {"Remote": {"URI": "://a"}}}"#,
      "JSONWebKeySet.Remote.URI \"://a\" has no scheme; use a URL such as https://example.com/jwks.json"),
  ]

  @Test("invalid entries are rejected with the reason", arguments: refused)
  func refuses(_ row: Refusal) { #expect(preparation(of: row.body) == row.text) }

  static let normalized: [Normalization] = [
    Normalization(
      #"{"Kind": "jwt-provider", "Name": "okta", "JSONWebKeySet": {"Local": {"JWKS": "eyJrZXlzIjogW119"}}}"#,
      #"""
      {"Kind": "jwt-provider", "Name": "okta", "JSONWebKeySet": {"Local": {"JWKS": "eyJrZXlzIjogW119"}},
      "ClockSkewSeconds": 30}
      """#),
    Normalization(
      #"""
      {"Kind": "jwt-provider", "Name": "auth0", "Issuer": "auth0", "Audiences": ["a", "b"], "JSONWebKeySet": {
      "Remote": {"URI": "https://auth0.example.com/jwks", "RequestTimeoutMs": 1500, "CacheDuration": "30m",
      "FetchAsynchronously": true, "UseSNI": true, "RetryPolicy": {"NumRetries": 4, "RetryPolicyBackOff": {
      "BaseInterval": "1s", "MaxInterval": "10s"}}, "JWKSCluster": {"DiscoveryType": "STRICT_DNS",
      "ConnectTimeout": "5s"}}}, "Locations": [{"Header": {"Name": "x-token", "ValuePrefix": "Bearer ",
      "Forward": true}}, {"QueryParam": {"Name": "jwt"}}, {"Cookie": {"Name": "session"}}], "Forwarding": {
      "HeaderName": "user-token", "PadForwardPayloadHeader": true}, "ClockSkewSeconds": 20, "CacheConfig": {
      "Size": 30}, "Meta": {"k": "v"}}
      """#,
      #"""
      {"Kind": "jwt-provider", "Name": "auth0", "JSONWebKeySet": {"Remote": {
      "URI": "https://auth0.example.com/jwks", "RequestTimeoutMs": 1500, "CacheDuration": 1800000000000,
      "FetchAsynchronously": true, "UseSNI": true, "RetryPolicy": {"NumRetries": 4, "RetryPolicyBackOff": {
      "BaseInterval": 1000000000, "MaxInterval": 10000000000}}, "JWKSCluster": {"DiscoveryType": "STRICT_DNS",
      "ConnectTimeout": 5000000000}}}, "Issuer": "auth0", "Audiences": ["a", "b"], "Locations": [{"Header": {
      "Name": "x-token", "ValuePrefix": "Bearer ", "Forward": true}}, {"QueryParam": {"Name": "jwt"}}, {
      "Cookie": {"Name": "session"}}], "Forwarding": {"HeaderName": "user-token",
      "PadForwardPayloadHeader": true}, "ClockSkewSeconds": 20, "CacheConfig": {"Size": 30}, "Meta": {"k": "v"}}
      """#),
  ]

  @Test("entries are normalised, with defaults", arguments: normalized)
  func normalizes(_ row: Normalization) throws {
    #expect(try stored(row.body) == compact(row.stored))
  }
}
