import Model
import ProconsulMeshRules
import Testing

@Suite struct GatewaysRulesTests {
  static let refused: [Refusal] = [
    Refusal(
      #"{"Kind": "ingress-gateway"}"#,
      "Name is required"),
    Refusal(
      #"{"Kind": "ingress-gateway", "Name": "gw", "Listeners": [{"Port": 80}]}"#,
      "the listener on port 80 has no Services; add one, or remove the listener"),
    Refusal(
      #"""
      {"Kind": "ingress-gateway", "Name": "gw", "Listeners": [{"Port": 80, "Protocol": "udp", "Services": [{
      "Name": "db"}]}]}
      """#,
      "an ingress gateway cannot listen for 'udp'; set Protocol to tcp, http, http2 or grpc"),
    Refusal(
      #"""
      {"Kind": "ingress-gateway", "Name": "gw", "Listeners": [{"Port": 80, "Protocol": "http", "Services": [{
      "Name": "a"}]}, {"Port": 80, "Protocol": "http", "Services": [{"Name": "b"}]}]}
      """#,
      "two listeners use port 80; merge them, or move one"),
    Refusal(
      #"""
      {"Kind": "ingress-gateway", "Name": "gw", "Listeners": [{"Port": 80, "Protocol": "tcp", "Services": [{
      "Name": "a"}, {"Name": "b"}]}]}
      """#,
      "a tcp listener cannot tell services apart; give each its own port, or use an HTTP protocol (listener "
        + "on port 80)"),
    Refusal(
      #"""
      {"Kind": "ingress-gateway", "Name": "gw", "Listeners": [{"Port": 80, "Protocol": "tcp", "Services": [{
      "Name": "*"}]}]}
      """#,
      "a tcp listener leads to a single service; name it in place of \"*\", or use an HTTP protocol "
        + "(listener on port 80)"),
    Refusal(
      #"""
      {"Kind": "ingress-gateway", "Name": "gw", "Listeners": [{"Port": 80, "Protocol": "tcp", "Services": [{
      "Name": "a", "Hosts": ["a.b"]}]}]}
      """#,
      "a tcp listener cannot match Hosts; remove them, or use an HTTP protocol (listener on port 80)"),
    Refusal(
      #"""
      {"Kind": "ingress-gateway", "Name": "gw", "Listeners": [{"Port": 80, "Protocol": "http", "Services": [{}]}]}
      """#,
      "a service has no Name; name it, or use \"*\" for all services (listener on port 80)"),
    Refusal(
      #"""
      {"Kind": "ingress-gateway", "Name": "gw", "Listeners": [{"Port": 80, "Protocol": "http", "Services": [{
      "Name": "*", "Hosts": ["a"]}]}]}
      """#,
      "Hosts cannot lead to the service \"*\"; name a service, or remove them (listener on port 80)"),
    Refusal(
      #"""
      {"Kind": "ingress-gateway", "Name": "gw", "Listeners": [{"Port": 80, "Protocol": "http", "Services": [{
      "Name": "a"}, {"Name": "a"}]}]}
      """#,
      "the service a is listed twice; remove one (listener on port 80)"),
    Refusal(
      #"""
      {"Kind": "ingress-gateway", "Name": "gw", "Listeners": [{"Port": 80, "Protocol": "http", "Services": [{
      "Name": "a", "Hosts": ["x.y"]}, {"Name": "b", "Hosts": ["x.y"]}]}]}
      """#,
      "a host is listed twice; assign each host to one service (listener on port 80)"),
    Refusal(
      #"""
      {"Kind": "ingress-gateway", "Name": "gw", "Listeners": [{"Port": 80, "Protocol": "http", "Services": [{
      "Name": "a", "Hosts": ["a.*.b"]}]}]}
      """#,
      "the host \"a.*.b\" has a misplaced '*'; use it as the whole first label, as in *.example.com"),
    Refusal(
      #"""
      {"Kind": "ingress-gateway", "Name": "gw", "TLS": {"Enabled": true}, "Listeners": [{"Port": 80,
      "Protocol": "http", "Services": [{"Name": "a", "Hosts": ["*"]}]}]}
      """#,
      "the gateway's TLS certificate cannot cover the host '*'; list DNS names instead"),
    Refusal(
      #"{"Kind": "ingress-gateway", "Name": "gw", "TLS": {"TLSMinVersion": "TLSv9"}, "Listeners": []}"#,
      "unknown TLS version TLSv9; use one of TLS_AUTO, TLSv1_0, TLSv1_1, TLSv1_2, TLSv1_3"),
    Refusal(
      #"""
      {"Kind": "ingress-gateway", "Name": "gw", "Listeners": [{"Port": 80, "Protocol": "http", "TLS": {"SDS": {
      "ClusterName": "c"}}, "Services": [{"Name": "a"}]}]}
      """#,
      "TLS.SDS names a cluster but no certificate; add CertResource to the listener (listener on port 80)"),
    Refusal(
      #"""
      {"Kind": "ingress-gateway", "Name": "gw", "Listeners": [{"Port": 80, "Protocol": "http", "Services": [{
      "Name": "a", "TLS": {"SDS": {"CertResource": "c", "ClusterName": "d"}}}]}]}
      """#,
      "a service's own certificate is selected by host name; add Hosts, or remove TLS.SDS.CertResource "
        + "(service \"a\" on listener on port 80)"),
    Refusal(
      #"{"Kind": "terminating-gateway"}"#,
      "Name is required"),
    Refusal(
      #"{"Kind": "terminating-gateway", "Name": "t", "Services": [{}]}"#,
      "a service has no Name; name it, or use \"*\" for all services"),
    Refusal(
      #"{"Kind": "terminating-gateway", "Name": "t", "Services": [{"Name": "a"}, {"Name": "a"}]}"#,
      "the service \"a\" is listed twice; remove one"),
    Refusal(
      #"{"Kind": "terminating-gateway", "Name": "t", "Services": [{"Name": "a", "CertFile": "/x"}]}"#,
      "the client certificate for \"a\" is incomplete; set all of CertFile, KeyFile and CAFile"),
    Refusal(
      #"{"Kind": "terminating-gateway", "Name": "t", "Services": [{"Name": "a", "KeyFile": "/x", "CAFile": "/y"}]}"#,
      "the client certificate for \"a\" is incomplete; set all of CertFile, KeyFile and CAFile"),
    Refusal(
      #"{"Kind": "terminating-gateway", "Name": "t", "Services": [{"Name": "a", "Namespace": "other"}]}"#,
      "1 error occurred:\n\t* invalid config key \"Services[0].Namespace\": namespaces are not enabled here; "
        + "remove the key\n\n"),
    Refusal(
      #"""
      {"Kind": "ingress-gateway", "Name": "gw", "Listeners": [{"Port": 80, "Protocol": "http",
      "TLS": {"SDS": {"CertResource": "c"}}, "Services": [{"Name": "a"}]}]}
      """#,
      "TLS.SDS names a certificate but no cluster that serves it; add ClusterName to the listener (listener "
        + "on port 80)"),
    Refusal(
      #"""
      {"Kind": "ingress-gateway", "Name": "gw", "Listeners": [{"Port": 80, "Protocol": "http", "Services":
      [{"Name": "a", "Hosts": ["*-suffix.example.com"]}]}]}
      """#,
      "the host \"*-suffix.example.com\" has a misplaced '*'; use it as the whole first label, as in "
        + "*.example.com"),
    Refusal(
      #"""
      {"Kind": "ingress-gateway", "Name": "gw", "Listeners": [{"Port": 80, "Protocol": "http", "Services":
      [{"Name": "a", "Hosts": [""]}]}]}
      """#,
      "the host \"\" is not a valid DNS name; use labels of 1 to 63 bytes, separated by dots"),
  ]

  @Test("invalid entries are rejected with the reason", arguments: refused)
  func refuses(_ row: Refusal) { #expect(preparation(of: row.body) == row.text) }

  static let accepted: [String] = [
    #"""
    {"Kind": "ingress-gateway", "Name": "gw", "Listeners": [{"Port": 80, "Protocol": "http", "Services": [{
    "Name": "a", "Hosts": ["bad host!"]}]}]}
    """#,
    #"{"Kind": "ingress-gateway", "Name": "gw", "TLS": {"SDS": {"CertResource": "x"}}, "Listeners": []}"#,
    #"""
    {"Kind": "ingress-gateway", "Name": "gw", "Listeners": [{"Port": 80, "Protocol": "http", "Services": [{
    "Name": "a", "RequestHeaders": {"Set": {"": "b"}}}]}]}
    """#,
  ]

  @Test("unusual but valid entries are accepted", arguments: accepted)
  func accepts(_ body: String) { #expect(preparation(of: body) == nil) }

  static let normalized: [Normalization] = [
    Normalization(
      #"""
      {"Kind": "ingress-gateway", "Name": "us-east-ingress", "TLS": {"Enabled": true, "TLSMinVersion": "TLSv1_2"},
      "Defaults": {"MaxConnections": 10, "MaxPendingRequests": 20, "MaxConcurrentRequests": 30}, "Listeners": [{
      "Port": 8080, "Protocol": "http", "Services": [{"Name": "web", "Hosts": ["web.example.com"]}, {
      "Name": "api", "RequestHeaders": {"Set": {"a": "b"}}, "MaxConnections": 4}]}, {"Port": 3456, "Services": [{
      "Name": "db"}]}]}
      """#,
      #"""
      {"Kind": "ingress-gateway", "Name": "us-east-ingress", "TLS": {"Enabled": true, "TLSMinVersion": "TLSv1_2"},
      "Listeners": [{"Port": 8080, "Protocol": "http", "Services": [{"Name": "web", "Hosts": ["web.example.com"]},
      {"Name": "api", "Hosts": null, "RequestHeaders": {"Set": {"a": "b"}}, "MaxConnections": 4}]}, {"Port": 3456,
      "Protocol": "tcp", "Services": [{"Name": "db", "Hosts": null}]}], "Defaults": {"MaxConnections": 10,
      "MaxPendingRequests": 20, "MaxConcurrentRequests": 30}}
      """#),
    Normalization(
      #"""
      {"kind": "ingress-gateway", "name": "wild", "listeners": [{"port": 80, "protocol": "http", "services": [{
      "name": "*"}]}]}
      """#,
      #"""
      {"Kind": "ingress-gateway", "Name": "wild", "TLS": {"Enabled": false}, "Listeners": [{"Port": 80,
      "Protocol": "http", "Services": [{"Name": "*", "Hosts": null}]}]}
      """#),
    Normalization(
      #"""
      {"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "billing", "CAFile": "/etc/ca.crt",
      "SNI": "billing.example.com"}, {"Name": "*", "CAFile": "/etc/other.crt", "CertFile": "/c", "KeyFile": "/k"},
      {"Name": "secure", "DisableAutoHostRewrite": true}], "Meta": {"x": "y"}}
      """#,
      #"""
      {"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "billing", "CAFile": "/etc/ca.crt",
      "SNI": "billing.example.com"}, {"Name": "*", "CAFile": "/etc/other.crt", "CertFile": "/c", "KeyFile": "/k"},
      {"Name": "secure", "DisableAutoHostRewrite": true}], "Meta": {"x": "y"}}
      """#),
  ]

  @Test("entries are normalised, with defaults", arguments: normalized)
  func normalizes(_ row: Normalization) throws {
    #expect(try stored(row.body) == compact(row.stored))
  }
}
