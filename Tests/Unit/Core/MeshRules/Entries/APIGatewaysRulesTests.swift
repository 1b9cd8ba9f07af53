import Model
import ProconsulMeshRules
import Testing

@Suite struct APIGatewaysRulesTests {
  static let refused: [Refusal] = [
    Refusal(
      #"{"Kind": "api-gateway", "Name": "gw"}"#,
      "Listeners is empty; add a listener with a Name, a Port and a Protocol"),
    Refusal(
      #"{"Kind": "api-gateway", "Listeners": [{"Name": "a", "Port": 80, "Protocol": "http"}]}"#,
      "Name is required"),
    Refusal(
      #"{"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Port": 80, "Protocol": "http"}]}"#,
      "\"\" cannot name a listener; use one or more letters, digits and dashes"),
    Refusal(
      #"{"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "a b", "Port": 80, "Protocol": "http"}]}"#,
      "\"a b\" cannot name a listener; use one or more letters, digits and dashes"),
    Refusal(
      #"""
      {"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "a", "Port": 80, "Protocol": "http"}, {
      "Name": "a", "Port": 81, "Protocol": "http"}]}
      """#,
      "two listeners are named \"a\"; rename one"),
    Refusal(
      #"""
      {"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "a", "Port": 80, "Protocol": "http"}, {
      "Name": "b", "Port": 80, "Protocol": "tcp"}]}
      """#,
      "listeners \"a\" and \"b\" share a port but differ in Protocol or Hostname; align them or use separate "
        + "ports"),
    Refusal(
      #"{"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "a", "Port": 80, "Protocol": "udp"}]}"#,
      "an API gateway cannot listen for \"udp\"; set Protocol to tcp, http, http2 or grpc"),
    Refusal(
      #"{"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "a", "Port": 80}]}"#,
      "an API gateway cannot listen for \"\"; set Protocol to tcp, http, http2 or grpc"),
    Refusal(
      #"{"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "a", "Port": 0, "Protocol": "http"}]}"#,
      "listener Port 0 is out of range; use 1 to 65535"),
    Refusal(
      #"{"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "a", "Port": 70000, "Protocol": "http"}]}"#,
      "listener Port 70000 is out of range; use 1 to 65535"),
    Refusal(
      #"""
      {"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "a", "Port": 80, "Protocol": "tcp",
      "Hostname": "x.y"}]}
      """#,
      "a tcp listener cannot match a Hostname; remove it, or use the http protocol"),
    Refusal(
      #"""
      {"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "a", "Port": 80, "Protocol": "http",
      "Hostname": "a.*.y"}]}
      """#,
      "Hostname \"a.*.y\" has a misplaced '*'; use it as the whole first label, as in *.example.com"),
    Refusal(
      #"""
      {"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "a", "Port": 80, "Protocol": "http", "TLS": {
      "Certificates": [{"Kind": "secret", "Name": "x"}]}}]}
      """#,
      "an entry of kind \"secret\" holds no certificate; refer to an inline-certificate or a "
        + "file-system-certificate"),
    Refusal(
      #"""
      {"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "a", "Port": 80, "Protocol": "http", "TLS": {
      "Certificates": [{"Kind": "inline-certificate"}]}}]}
      """#,
      "a certificate of a listener has no Name; name the config entry that holds it"),
    Refusal(
      #"""
      {"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "a", "Port": 80, "Protocol": "http", "TLS": {
      "MinVersion": "TLSv9"}}]}
      """#,
      "unknown TLS version TLSv9; use one of TLS_AUTO, TLSv1_0, TLSv1_1, TLSv1_2, TLSv1_3"),
    Refusal(
      #"""
      {"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "a", "Port": 80, "Protocol": "http",
      "MaxConnections": "x"}]}
      """#,
      "1 error occurred:\n\t* invalid config key \"Listeners[0].MaxConnections\"\n\n"),
    Refusal(
      #"{"Kind": "http-route", "Parents": [{"Name": "gw"}]}"#,
      "Name is required"),
    Refusal(
      #"{"Kind": "http-route", "Name": "r", "Parents": [{"Kind": "mesh", "Name": "gw"}]}"#,
      "a route cannot attach to an entry of kind \"mesh\"; use api-gateway"),
    Refusal(
      #"{"Kind": "http-route", "Name": "r", "Parents": [{"Name": "gw"}, {"Name": "gw"}]}"#,
      "Parents lists the same gateway and listener twice; remove one"),
    Refusal(
      #"{"Kind": "http-route", "Name": "r", "Hostnames": ["*"]}"#,
      "the hostname \"*\" contains a wildcard; list each name, or set the wildcard on the listener"),
    Refusal(
      #"{"Kind": "http-route", "Name": "r", "Rules": [{"Matches": [{"Method": "FETCH"}]}]}"#,
      "Rule[0], Match[0], Method: \"FETCH\" is not an HTTP method; use GET, POST or another standard one"),
    Refusal(
      #"{"Kind": "http-route", "Name": "r", "Rules": [{"Matches": [{"Path": {"Match": "exact", "Value": "x"}}]}]}"#,
      "Rule[0], Match[0], Path: the exact match \"x\" can never apply; start it with '/'"),
    Refusal(
      #"{"Kind": "http-route", "Name": "r", "Rules": [{"Matches": [{"Path": {"Match": "glob", "Value": "/x"}}]}]}"#,
      "Rule[0], Match[0], Path: unknown Match; use exact, prefix or regex"),
    Refusal(
      #"{"Kind": "http-route", "Name": "r", "Rules": [{"Matches": [{"Headers": [{"Match": "exact"}]}]}]}"#,
      "Rule[0], Match[0], Headers[0]: Name is required"),
    Refusal(
      #"""
      {"Kind": "http-route", "Name": "r", "Rules": [{"Matches": [{"Headers": [{"Match": "like", "Name": "x"}]}]}]}
      """#,
      "Rule[0], Match[0], Headers[0]: unknown Match; use exact, prefix, suffix, regex or present"),
    Refusal(
      #"""
      {"Kind": "http-route", "Name": "r", "Rules": [{"Matches": [{"Query": [{"Match": "prefix", "Name": "x"}]}]}]}
      """#,
      "Rule[0], Match[0], Query[0]: unknown Match; use exact, regex or present"),
    Refusal(
      #"{"Kind": "tcp-route", "Name": "t", "Services": [{"Name": "a"}, {"Name": "b"}]}"#,
      "a tcp-route leads to a single service; remove the others from Services"),
    Refusal(
      #"{"Kind": "tcp-route", "Name": "t", "Parents": [{"Kind": "x", "Name": "gw"}]}"#,
      "a route cannot attach to an entry of kind \"x\"; use api-gateway"),
    Refusal(
      #"{"Kind": "file-system-certificate"}"#,
      "Name is required"),
    Refusal(
      #"""
      {"kind": "http-route", "name": "snake", "hostnames": ["a.example.com", "*.b.example.com"], "parents": [{
      "name": "gw", "section_name": "s"}], "rules": [{"matches": [{"path": {"match": "exact", "value": "/x"},
      "method": "post", "headers": [{"match": "regex", "name": "h", "value": "a+"}], "query": [{"match": "exact",
      "name": "q", "value": "1"}]}], "filters": {"headers": [{"add": {"a": "b"}, "remove": ["c"]}],
      "url_rewrite": {"path": "/y"}, "timeout_filter": {"request_timeout": "5s", "idle_timeout": "10s"}},
      "services": [{"name": "a", "weight": 90}, {"name": "b", "weight": 10, "filters": {"headers": [{"set": {
      "s": "t"}}]}}]}]}
      """#,
      "3 errors occurred:\n\t* invalid config key \"Parents[0].section_name\"; did you mean \"SectionName\"?\n"
        + "\t* invalid config key \"Rules[0].Filters.url_rewrite\"; did you mean \"URLRewrite\"?\n"
        + "\t* invalid config key \"Rules[0].Filters.timeout_filter\"; did you mean \"TimeoutFilter\"?\n\n"),
    Refusal(
      #"""
      {"Kind": "http-route", "Name": "jwt", "Parents": [{"Name": "gw"}], "Rules": [{"Services": [{"Name": "a",
      "Filters": {"JWT": {"Providers": [{"Name": "okta"}]}}}]}]}
      """#,
      "Rule[0], Services[0]: a JWT is verified before a service is chosen; move it to the Filters of the rule"),
    Refusal(
      #"""
      {"Kind": "http-route", "Name": "jwt", "Rules": [{"Filters": {"JWT": {"Providers": [{"Name": "okta",
      "VerifyClaims": [{"Value": "admin"}]}]}}}]}
      """#,
      "Rule[0], Filters.JWT.Providers[0] has a claim without a name; set its Path"),
    Refusal(
      #"{"Kind": "http-route", "Name": "r", "Hostnames": ["*.example.com"]}"#,
      "the hostname \"*.example.com\" contains a wildcard; list each name, or set the wildcard on the listener"),
    Refusal(
      #"""
      {"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "a", "Port": 80, "Protocol": "tcp",
      "Default": {"JWT": {"Providers": [{"Name": "okta"}]}}}]}
      """#,
      "the listener \"a\" speaks tcp and cannot verify a JWT; remove the requirement, or use the http protocol"),
    Refusal(
      #"""
      {"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "a", "Port": 80, "Protocol": "http"},
      {"Name": "b", "Port": 80, "Protocol": "http", "Default": {"JWT": {"Providers": [{"Name": "okta"}]}}}]}
      """#,
      "listeners \"a\" and \"b\" share a port but require different JWTs; align them or use separate ports"),
    Refusal(#"{"Kind": "tcp-route", "Services": [{"Name": "a"}]}"#, "Name is required"),
  ]

  @Test("invalid entries are rejected with the reason", arguments: refused)
  func refuses(_ row: Refusal) { #expect(preparation(of: row.body) == row.text) }

  static let accepted: [String] = [
    #"{"Kind": "http-route", "Name": "r", "Hostnames": ["not a host!"]}"#,
    #"{"Kind": "file-system-certificate", "Name": "f"}"#,
    #"{"Kind": "file-system-certificate", "Name": "f", "Certificate": "/a"}"#,
  ]

  @Test("unusual but valid entries are accepted", arguments: accepted)
  func accepts(_ body: String) { #expect(preparation(of: body) == nil) }

  static let normalized: [Normalization] = [
    Normalization(
      #"""
      {"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "web", "Port": 8443, "Protocol": "http",
      "Hostname": "*.example.com"}, {"Name": "raw", "Port": 9443, "Protocol": "tcp"}]}
      """#,
      #"""
      {"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "web", "Hostname": "*.example.com",
      "Port": 8443, "Protocol": "http", "TLS": {"Certificates": null, "MaxVersion": "", "MinVersion": "",
      "CipherSuites": null}}, {"Name": "raw", "Hostname": "", "Port": 9443, "Protocol": "tcp", "TLS": {
      "Certificates": null, "MaxVersion": "", "MinVersion": "", "CipherSuites": null}}]}
      """#),
    Normalization(
      #"""
      {"Kind": "http-route", "Name": "r1", "Hostnames": ["a.example.com"], "Parents": [{"Kind": "api-gateway",
      "Name": "gw", "SectionName": "web"}], "Rules": [{"Matches": [{"Path": {"Match": "prefix", "Value": "/v1"},
      "Method": "GET", "Headers": [{"Match": "exact", "Name": "x", "Value": "1"}], "Query": [{"Match": "present",
      "Name": "q"}]}], "Filters": {"Headers": [{"Add": {"a": "b"}, "Set": {"c": "d"}, "Remove": ["e"]}],
      "URLRewrite": {"Path": "/v2"}, "TimeoutFilter": {"RequestTimeout": "3s", "IdleTimeout": "4s"},
      "RetryFilter": {"NumRetries": 3, "RetryOn": ["reset"], "RetryOnStatusCodes": [502],
      "RetryOnConnectFailure": true}}, "ResponseFilters": {"Headers": [{"Remove": ["server"]}]}, "Services": [{
      "Name": "web", "Weight": 3}, {"Name": "other"}]}]}
      """#,
      #"""
      {"Kind": "http-route", "Name": "r1", "Parents": [{"Kind": "api-gateway", "Name": "gw",
      "SectionName": "web"}], "Rules": [{"Filters": {"Headers": [{"Add": {"a": "b"}, "Remove": ["e"], "Set": {
      "c": "d"}}], "URLRewrite": {"Path": "/v2"}, "RetryFilter": {"NumRetries": 3, "RetryOn": ["reset"],
      "RetryOnStatusCodes": [502], "RetryOnConnectFailure": true}, "TimeoutFilter": {"RequestTimeout": 3000000000,
      "IdleTimeout": 4000000000}, "JWT": null}, "ResponseFilters": {"Headers": [{"Add": null, "Remove": [
      "server"], "Set": null}]}, "Matches": [{"Headers": [{"Match": "exact", "Name": "x", "Value": "1"}],
      "Method": "GET", "Path": {"Match": "prefix", "Value": "/v1"}, "Query": [{"Match": "present", "Name": "q",
      "Value": ""}]}], "Services": [{"Name": "web", "Weight": 3, "Filters": {"Headers": null, "URLRewrite": null,
      "RetryFilter": null, "TimeoutFilter": null, "JWT": null}, "ResponseFilters": {"Headers": null}}, {
      "Name": "other", "Weight": 1, "Filters": {"Headers": null, "URLRewrite": null, "RetryFilter": null,
      "TimeoutFilter": null, "JWT": null}, "ResponseFilters": {"Headers": null}}]}], "Hostnames": [
      "a.example.com"]}
      """#),
    Normalization(
      #"""
      {"Kind": "http-route", "Name": "r1", "Hostnames": ["a.example.com"], "Parents": [{"Kind": "api-gateway",
      "Name": "gw", "SectionName": "web"}], "Rules": [{"Services": [{"Name": "web"}]}]}
      """#,
      #"""
      {"Kind": "http-route", "Name": "r1", "Parents": [{"Kind": "api-gateway", "Name": "gw",
      "SectionName": "web"}], "Rules": [{"Filters": {"Headers": null, "URLRewrite": null, "RetryFilter": null,
      "TimeoutFilter": null, "JWT": null}, "ResponseFilters": {"Headers": null}, "Matches": null, "Services": [{
      "Name": "web", "Weight": 1, "Filters": {"Headers": null, "URLRewrite": null, "RetryFilter": null,
      "TimeoutFilter": null, "JWT": null}, "ResponseFilters": {"Headers": null}}]}], "Hostnames": [
      "a.example.com"]}
      """#),
    Normalization(
      #"""
      {"Kind": "tcp-route", "Name": "t1", "Parents": [{"Name": "gw", "SectionName": "raw"}], "Services": [{
      "Name": "db"}]}
      """#,
      #"""
      {"Kind": "tcp-route", "Name": "t1", "Parents": [{"Kind": "api-gateway", "Name": "gw",
      "SectionName": "raw"}], "Services": [{"Name": "db"}]}
      """#),
    Normalization(
      #"""
      {"Kind": "tcp-route", "Name": "t2", "Parents": [{"Name": "gw", "SectionName": "web"}], "Services": [{
      "Name": "db"}]}
      """#,
      #"""
      {"Kind": "tcp-route", "Name": "t2", "Parents": [{"Kind": "api-gateway", "Name": "gw",
      "SectionName": "web"}], "Services": [{"Name": "db"}]}
      """#),
    Normalization(
      #"""
      {"Kind": "http-route", "Name": "r2", "Parents": [{"Name": "nowhere"}], "Rules": [{"Services": [{
      "Name": "web"}]}]}
      """#,
      #"""
      {"Kind": "http-route", "Name": "r2", "Parents": [{"Kind": "api-gateway", "Name": "nowhere",
      "SectionName": ""}], "Rules": [{"Filters": {"Headers": null, "URLRewrite": null, "RetryFilter": null,
      "TimeoutFilter": null, "JWT": null}, "ResponseFilters": {"Headers": null}, "Matches": null, "Services": [{
      "Name": "web", "Weight": 1, "Filters": {"Headers": null, "URLRewrite": null, "RetryFilter": null,
      "TimeoutFilter": null, "JWT": null}, "ResponseFilters": {"Headers": null}}]}], "Hostnames": null}
      """#),
    Normalization(
      #"""
      {"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "web", "Port": 8443, "Protocol": "http",
      "TLS": {"Certificates": [{"Kind": "inline-certificate", "Name": "missing"}]}}]}
      """#,
      #"""
      {"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "web", "Hostname": "", "Port": 8443,
      "Protocol": "http", "TLS": {"Certificates": [{"Kind": "inline-certificate", "Name": "missing",
      "SectionName": ""}], "MaxVersion": "", "MinVersion": "", "CipherSuites": null}}]}
      """#),
    Normalization(
      #"""
      {"Kind": "file-system-certificate", "Name": "missing", "Certificate": "/etc/c.pem",
      "PrivateKey": "/etc/k.pem"}
      """#,
      #"""
      {"Kind": "file-system-certificate", "Name": "missing", "Certificate": "/etc/c.pem",
      "PrivateKey": "/etc/k.pem"}
      """#),
    Normalization(
      #"{"Kind": "http-route", "Name": "plain", "Rules": [{"Services": [{"Name": "a"}]}]}"#,
      #"""
      {"Kind": "http-route", "Name": "plain", "Parents": null, "Rules": [{"Filters": {"Headers": null,
      "URLRewrite": null, "RetryFilter": null, "TimeoutFilter": null, "JWT": null}, "ResponseFilters": {
      "Headers": null}, "Matches": null, "Services": [{"Name": "a", "Weight": 1, "Filters": {"Headers": null,
      "URLRewrite": null, "RetryFilter": null, "TimeoutFilter": null, "JWT": null}, "ResponseFilters": {
      "Headers": null}}]}], "Hostnames": null}
      """#),
    Normalization(
      #"""
      {"Kind": "tcp-route", "Name": "t", "Parents": [{"Name": "gw"}], "Services": [{"Name": "db"}], "Meta": {
      "m": "n"}}
      """#,
      #"""
      {"Kind": "tcp-route", "Name": "t", "Parents": [{"Kind": "api-gateway", "Name": "gw", "SectionName": ""}],
      "Services": [{"Name": "db"}], "Meta": {"m": "n"}}
      """#),
  ]

  @Test("entries are normalised, with defaults", arguments: normalized)
  func normalizes(_ row: Normalization) throws {
    #expect(try stored(row.body) == compact(row.stored))
  }
}
