import Model
import ProconsulProxySpec
import Testing

@testable import ProconsulXDS

@Suite struct AccessMessageTests {
  private let requests = """
    {"HTTP": {"Protocol": "http", "Normalization": {}, "TellsCaller": true,
      "Routes": \(routes("public_listener", to: "local_app"))}}
    """

  private func expect(
    _ step: String, _ chain: String, _ intentions: [String], _ providers: [String] = [],
    sourceLocation: SourceLocation = #_sourceLocation
  ) throws {
    var snapshot = ProxySnapshot.sidecar
    snapshot.tokenProviders = try providers.map { try JWTProvider(json: $0.utf8) }
    snapshot.listeners = [
      try .public(21000, chain, callers: CallerPolicy(allowsByDefault: true, intentions))
    ]
    // Where the default allows, Consul has no rules that ask for tokens. It also leaves the address family to Envoy.
    try expectRecorded(
      step, snapshot, except: providers.isEmpty ? [] : [".rules.policies:", ".dnsLookupFamily:"],
      sourceLocation: sourceLocation)
  }

  /// The policies of the filter for requests, or for connections.
  private func policies(
    allowsByDefault: Bool, _ intentions: [String], readsRequests: Bool = true, providers: [JWTProvider] = []
  ) throws -> Dynamic? {
    var snapshot = ProxySnapshot.sidecar
    snapshot.tokenProviders = providers
    let translation = Translation(snapshot)
    let callers = try CallerPolicy(allowsByDefault: allowsByDefault, intentions)
    let filter = readsRequests ? translation.requestRules(callers).last : translation.connectionRules(callers)
    let rules = try #require(filter?["typedConfig"]?["rules"])
    #expect(rules["action"] == (allowsByDefault ? "DENY" : nil))
    return rules["policies"]
  }

  private func caller(_ service: String) -> Dynamic {
    let pattern = "^spiffe://mesh.consul/ns/default/dc/[^/]+/svc/\(service)$"
    return ["authenticated": ["principalName": ["safeRegex": ["regex": .string(pattern)]]]]
  }

  private func header(_ match: Dynamic) -> Dynamic { ["header": ["name": "x-role", "stringMatch": match]] }

  // MARK: As recorded

  @Test func intentionsOnConnections() throws {
    try expect(
      "xds/intentions-layer-4 6", #"{"Cluster": "local_app"}"#,
      [
        #"{"SourceName": "api", "Action": "allow"}"#, #"{"SourceName": "web", "Action": "deny"}"#,
        #"{"SourceName": "*", "Action": "deny"}"#, #"{"SourceName": "web", "Action": "allow"}"#,
        #"{"SourceName": "*", "Action": "deny"}"#,
      ])
  }

  @Test func intentionsOnRequests() throws {
    try expect(
      "xds/intentions-layer-7 3", requests,
      [
        #"{"SourceName": "job", "Action": "allow"}"#,
        """
        {"SourceName": "web", "Permissions": [
          {"Action": "deny", "HTTP": {"PathExact": "/admin", "Methods": ["DELETE", "PUT"]}},
          {"Action": "allow", "HTTP": {"PathPrefix": "/v1", "Header": [{"Name": "x-a", "Exact": "b"}]}},
          {"Action": "allow", "HTTP": {"PathRegex": "/r/[0-9]+"}}]}
        """,
        #"{"SourceName": "*", "Action": "deny"}"#,
      ])
  }

  @Test func tokensAreVerifiedBeforeRulesGoByThem() throws {
    try expect(
      "xds/jwt-authentication 5", requests,
      [
        """
        {"SourceName": "web", "JWT": {"Providers": [
            {"Name": "local", "VerifyClaims": [{"Path": ["roles", "name"], "Value": "buyer"}]}]},
          "Permissions": [
            {"Action": "allow", "HTTP": {"PathPrefix": "/admin"}, "JWT": {"Providers": [
              {"Name": "remote", "VerifyClaims": [{"Path": ["perms"], "Value": "admin"}]}]}},
            {"Action": "allow", "HTTP": {"PathExact": "/"}}]}
        """
      ],
      [
        """
        {"Name": "local", "Issuer": "me", "Audiences": ["a"], "JSONWebKeySet": {"Local": {"JWKS": "eyJrZXlzIjogW119"}},
          "Forwarding": {"HeaderName": "x-user", "PadForwardPayloadHeader": true}, "Locations": [
            {"Header": {"Name": "x-token", "ValuePrefix": "Token ", "Forward": true}},
            {"QueryParam": {"Name": "jwt"}}, {"Cookie": {"Name": "c"}}]}
        """,
        """
        {"Name": "remote", "JSONWebKeySet": {"Remote": {"URI": "https://idp.example.com:8443/jwks.json",
          "RequestTimeoutMs": 700, "CacheDuration": "10m", "FetchAsynchronously": true,
          "RetryPolicy": {"NumRetries": 2}, "JWKSCluster": {"DiscoveryType": "STATIC", "ConnectTimeout": "3s"}}}}
        """,
      ])
  }

  // MARK: Where the default denies

  @Test func thoseWhoMayCallAreNamedWhereTheDefaultDenies() throws {
    #expect(try policies(allowsByDefault: false, []) == nil)
    #expect(
      try policies(
        allowsByDefault: false,
        [#"{"SourceName": "web", "Action": "deny"}"#, #"{"SourceName": "*", "Action": "allow"}"#]) == [
          "consul-intentions-layer4": [
            "permissions": [["any": true]],
            "principals": [["andIds": ["ids": [caller("[^/]+"), ["notId": caller("web")]]]]],
          ]
        ])
  }

  @Test func theFirstPermissionThatFitsDecides() throws {
    let found = try policies(
      allowsByDefault: false,
      [
        """
        {"SourceName": "web", "Permissions": [
          {"Action": "deny", "HTTP": {"PathPrefix": "/v1/keys"}}, {"Action": "allow", "HTTP": {"PathPrefix": "/v1"}}]}
        """
      ])
    let keys: Dynamic = ["urlPath": ["path": ["prefix": "/v1/keys"]]]
    let all: Dynamic = ["urlPath": ["path": ["prefix": "/v1"]]]
    #expect(
      found == [
        "consul-intentions-layer7-0": [
          "permissions": [["andRules": ["rules": [all, ["notRule": keys]]]]], "principals": [caller("web")],
        ]
      ])
  }

  @Test func connectionsAreDeniedWhereRequestsWouldDecide() throws {
    let intentions = [#"{"SourceName": "a.b", "Permissions": [{"Action": "allow", "HTTP": {"PathPrefix": "/"}}]}"#]
    #expect(try policies(allowsByDefault: false, intentions, readsRequests: false) == nil)
    #expect(
      try policies(allowsByDefault: true, intentions, readsRequests: false) == [
        "consul-intentions-layer4": ["permissions": [["any": true]], "principals": [caller("a\\.b")]]
      ])
  }

  @Test func anIntentionForAnyServiceHidesThoseBehindIt() throws {
    let intentions = [#"{"SourceName": "*", "Action": "deny"}"#, #"{"SourceName": "web", "Action": "allow"}"#]
    #expect(try policies(allowsByDefault: false, intentions) == nil)
  }

  @Test func callersOfOtherClustersAreKnownByTheirTrustDomain() throws {
    var policy = try CallerPolicy(
      allowsByDefault: false,
      [
        #"{"SourceName": "web", "SourcePeer": "east", "Action": "allow"}"#,
        #"{"SourceName": "web", "SourcePeer": "unknown", "Action": "allow"}"#,
      ])
    policy.peers = ["east": "east.consul"]
    let filter = Translation(.sidecar).connectionRules(policy)
    let principals = filter["typedConfig"]?["rules"]?["policies"]?["consul-intentions-layer4"]?["principals"]
    let pattern: Dynamic = "^spiffe://east.consul/ns/default/dc/[^/]+/svc/web$"
    #expect(principals == [["authenticated": ["principalName": ["safeRegex": ["regex": pattern]]]]])
  }

  @Test func whoNeedsATokenIsAllowedOnlyWithIt() throws {
    var provider = JWTProvider()
    provider.name = "okta"
    provider.issuer = "https://okta"
    let intentions = [
      """
      {"SourceName": "web", "Action": "allow", "JWT": {"Providers": [
        {"Name": "okta", "VerifyClaims": [{"Path": ["roles", "name"], "Value": "buyer"}]}]}}
      """
    ]
    func claim(_ path: Dynamic, _ value: Dynamic) -> Dynamic {
      [
        "metadata": [
          "filter": "envoy.filters.http.jwt_authn", "path": path, "value": ["stringMatch": ["exact": value]],
        ]
      ]
    }
    let token: Dynamic = [
      "andIds": [
        "ids": [
          claim([["key": "jwt_payload_okta"], ["key": "iss"]], "https://okta"),
          claim([["key": "jwt_payload_okta"], ["key": "roles"], ["key": "name"]], "buyer"),
        ]
      ]
    ]
    #expect(
      try policies(allowsByDefault: false, intentions, providers: [provider]) == [
        "consul-intentions-layer4": [
          "permissions": [["any": true]], "principals": [["andIds": ["ids": [caller("web"), token]]]],
        ]
      ])
    // No connection can show one.
    #expect(try policies(allowsByDefault: false, intentions, readsRequests: false, providers: [provider]) == nil)
  }

  @Test func whoNeedsATokenIsDeniedWithoutItWhereTheDefaultAllows() throws {
    let intentions = [#"{"SourceName": "web", "Action": "allow", "JWT": {"Providers": [{"Name": "okta"}]}}"#]
    let requests = try policies(allowsByDefault: true, intentions)?["consul-intentions-layer4"]?["principals"]
    let conditions = try #require(requests?.array?.first?["andIds"]?["ids"]?.array)
    #expect(conditions.first == caller("web"))
    #expect(conditions.last?["notId"]?.json.contains("jwt_payload_okta") == true)
    let connections = try policies(allowsByDefault: true, intentions, readsRequests: false)
    #expect(connections?["consul-intentions-layer4"]?["principals"] == [caller("web")])
  }

  @Test func aWiderPermissionDoesNotCoverWhatNeedsAToken() throws {
    let intention = """
      {"SourceName": "web", "Permissions": [
        {"Action": "allow", "HTTP": {"PathPrefix": "/admin"}, "JWT": {"Providers": [{"Name": "okta"}]}},
        {"Action": "allow", "HTTP": {"PathPrefix": "/"}}]}
      """
    let rules = try policies(allowsByDefault: false, [intention])?["consul-intentions-layer7-0"]?["permissions"]
    let all: Dynamic = ["urlPath": ["path": ["prefix": "/"]]]
    let admin: Dynamic = ["urlPath": ["path": ["prefix": "/admin"]]]
    #expect(rules?.array?.last == ["andRules": ["rules": [all, ["notRule": admin]]]])
  }

  // MARK: Headers

  /// The only permission of `web`.
  private func rule(_ action: String, _ header: String) throws -> Dynamic? {
    let permission = #"{"Action": "\#(action)", "HTTP": {"Header": [{"Name": "x-role", \#(header)}]}}"#
    let found = try policies(
      allowsByDefault: action == "deny", [#"{"SourceName": "web", "Permissions": [\#(permission)]}"#])
    return found?["consul-intentions-layer7-0"]?["permissions"]?.array?.first
  }

  @Test func headersAreComparedAsDocumented() throws {
    #expect(try rule("allow", #""Exact": "a""#) == header(["exact": "a"]))
    #expect(
      try rule("allow", #""Contains": "a", "IgnoreCase": true"#) == header(["contains": "a", "ignoreCase": true]))
    #expect(try rule("deny", #""Contains": "a""#) == header(["contains": "a"]))
    #expect(try rule("allow", #""Regex": "a+""#) == header(["safeRegex": ["regex": "a+"]]))
    #expect(try rule("allow", #""Present": true"#) == ["header": ["name": "x-role", "presentMatch": true]])
    #expect(
      try rule("deny", #""Exact": "a", "Invert": true"#) == [
        "header": [
          "name": "x-role", "stringMatch": ["exact": "a"], "invertMatch": true, "treatMissingHeaderAsEmpty": true,
        ]
      ])
  }

  @Test func writingAHeaderTwiceFoolsNobody() throws {
    #expect(
      try rule("deny", #""Exact": "a""#) == [
        "orRules": [
          "rules": [
            header(["exact": "a"]), header(["safeRegex": ["regex": #"(?:\C*,)?[ \t]*(?:a)[ \t]*(?:,\C*)?"#]]),
          ]
        ]
      ])
    let inverted: Dynamic = ["header": ["name": "x-role", "stringMatch": ["prefix": "a"], "invertMatch": true]]
    #expect(
      try rule("allow", #""Prefix": "a", "Invert": true"#) == [
        "andRules": [
          "rules": [
            inverted, ["notRule": header(["safeRegex": ["regex": #"(?:\C*,)?[ \t]*(?:a)\C*[ \t]*(?:,\C*)?"#]])],
          ]
        ]
      ])
  }
}
