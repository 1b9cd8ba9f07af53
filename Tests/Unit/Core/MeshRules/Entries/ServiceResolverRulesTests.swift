import Model
import ProconsulMeshRules
import Testing

@Suite struct ServiceResolverRulesTests {
  static let refused: [Refusal] = [
    Refusal(
      #"{"Kind": "service-resolver"}"#,
      "Name is required"),
    Refusal(
      #"{"Kind": "service-resolver", "Name": "web", "Subsets": {"": {}}}"#,
      "a subset has an empty name; give it one, such as \"v1\""),
    Refusal(
      #"{"Kind": "service-resolver", "Name": "web", "Subsets": {"Bad Name": {}}}"#,
      "the subset name \"Bad Name\" cannot be a DNS label; use up to 63 lowercase letters, digits and inner "
        + "dashes"),
    Refusal(
      #"{"Kind": "service-resolver", "Name": "web", "DefaultSubset": "v1"}"#,
      "DefaultSubset \"v1\" is undefined; add it to Subsets"),
    Refusal(
      #"{"Kind": "service-resolver", "Name": "web", "Redirect": {}}"#,
      "Redirect leads nowhere; set a Service or a Datacenter, or remove it"),
    Refusal(
      #"{"Kind": "service-resolver", "Name": "web", "Redirect": {"ServiceSubset": "v1"}}"#,
      "Redirect.ServiceSubset needs the service that it belongs to; set Redirect.Service"),
    Refusal(
      #"{"Kind": "service-resolver", "Name": "web", "Redirect": {"Service": "web", "ServiceSubset": "gone"}}"#,
      "Redirect.ServiceSubset \"gone\" is undefined for \"web\"; add it to Subsets"),
    Refusal(
      #"""
      {"Kind": "service-resolver", "Name": "web", "Redirect": {"Service": "other", "Peer": "p",
      "Datacenter": "d"}}
      """#,
      "Redirect: a target is either in a datacenter or at a peer; remove Datacenter or Peer"),
    Refusal(
      #"{"Kind": "service-resolver", "Name": "web", "Redirect": {"Peer": "p"}}"#,
      "Redirect.Peer needs a service at that peer; set Redirect.Service"),
    Refusal(
      #"""
      {"Kind": "service-resolver", "Name": "web", "Redirect": {"Service": "other", "ServiceSubset": "s",
      "Peer": "p"}}
      """#,
      "Redirect: a peer's services have no subsets; remove ServiceSubset or Peer"),
    Refusal(
      #"{"Kind": "service-resolver", "Name": "web", "Redirect": {"Service": "other", "Namespace": "n"}}"#,
      "Redirect: Namespace is not supported; remove it"),
    Refusal(
      #"{"Kind": "service-resolver", "Name": "web", "Redirect": {"Service": "other", "Partition": "n"}}"#,
      "Redirect: Partition is not supported; remove it"),
    Refusal(
      #"""
      {"Kind": "service-resolver", "Name": "web", "Redirect": {"Service": "other"}, "Failover": {"*": {
      "Service": "backup"}}}
      """#,
      "a redirected service never fails over; remove Redirect, or move Failover to its target"),
    Refusal(
      #"{"Kind": "service-resolver", "Name": "web", "Failover": {"v9": {"Service": "backup"}}}"#,
      "Failover[\"v9\"]: the key names no subset; add it to Subsets, or use \"*\""),
    Refusal(
      #"{"Kind": "service-resolver", "Name": "web", "Failover": {"*": {}}}"#,
      "Failover[\"*\"]: the failover leads nowhere; set Targets, or a Service, ServiceSubset or Datacenters"),
    Refusal(
      #"{"Kind": "service-resolver", "Name": "web", "Failover": {"*": {"Datacenters": [""]}}}"#,
      "Failover[\"*\"].Datacenters: a name is empty; remove it"),
    Refusal(
      #"{"Kind": "service-resolver", "Name": "web", "Failover": {"*": {"ServiceSubset": "v7"}}}"#,
      "Failover[\"*\"]: ServiceSubset \"v7\" is undefined for \"web\"; add it to Subsets"),
    Refusal(
      #"""
      {"Kind": "service-resolver", "Name": "web", "Failover": {"*": {"Service": "b", "Targets": [{
      "Service": "c"}]}}}
      """#,
      "Failover[\"*\"]: Service conflicts with Targets; move it into a target"),
    Refusal(
      #"""
      {"Kind": "service-resolver", "Name": "web", "Failover": {"*": {"Datacenters": ["dc2"], "Targets": [{
      "Service": "c"}]}}}
      """#,
      "Failover[\"*\"]: Datacenters conflicts with Targets; add a target for each datacenter"),
    Refusal(
      #"""
      {"Kind": "service-resolver", "Name": "web", "Failover": {"*": {"Targets": [{"Peer": "p",
      "Datacenter": "d"}]}}}
      """#,
      "Failover[\"*\"].Targets[0]: a target is either in a datacenter or at a peer; remove Datacenter or Peer"),
    Refusal(
      #"""
      {"Kind": "service-resolver", "Name": "web", "Failover": {"*": {"Targets": [{"Peer": "p",
      "ServiceSubset": "d"}]}}}
      """#,
      "Failover[\"*\"].Targets[0]: a peer's services have no subsets; remove ServiceSubset or Peer"),
    Refusal(
      #"""
      {"Kind": "service-resolver", "Name": "web", "Failover": {"*": {"Service": "b", "Policy": {
      "Mode": "nonsense"}}}}
      """#,
      "Failover[\"*\"].Policy.Mode is unknown; use sequential or order-by-locality"),
    Refusal(
      #"{"Kind": "service-resolver", "Name": "web", "ConnectTimeout": "-1s"}"#,
      "ConnectTimeout '-1s' is negative; use 0 or more"),
    Refusal(
      #"{"Kind": "service-resolver", "Name": "web", "RequestTimeout": "-1s"}"#,
      "RequestTimeout '-1s' is negative; use 0 or more"),
    Refusal(
      #"{"Kind": "service-resolver", "Name": "web", "ConnectTimeout": "soon"}"#,
      "1 error(s) decoding:\n\n* 'ConnectTimeout' is invalid: time: invalid duration \"soon\""),
    Refusal(
      #"{"Kind": "service-resolver", "Name": "web", "LoadBalancer": {"Policy": "fairest"}}"#,
      "unknown LoadBalancer.Policy \"fairest\"; use round_robin, least_request, random, ring_hash or maglev"),
    Refusal(
      #"""
      {"Kind": "service-resolver", "Name": "web", "LoadBalancer": {"Policy": "random", "RingHashConfig": {
      "MinimumRingSize": 1}}}
      """#,
      "LoadBalancer.RingHashConfig has no effect with Policy \"random\"; remove it, or use ring_hash"),
    Refusal(
      #"""
      {"Kind": "service-resolver", "Name": "web", "LoadBalancer": {"Policy": "ring_hash", "LeastRequestConfig": {
      "ChoiceCount": 1}}}
      """#,
      "LoadBalancer.LeastRequestConfig has no effect with Policy \"ring_hash\"; remove it, or use least_request"),
    Refusal(
      #"""
      {"Kind": "service-resolver", "Name": "web", "LoadBalancer": {"Policy": "least_request", "HashPolicies": [{
      "SourceIP": true}]}}
      """#,
      "LoadBalancer.HashPolicies have no effect with Policy \"least_request\"; remove them, or use ring_hash "
        + "or maglev"),
    Refusal(
      #"""
      {"Kind": "service-resolver", "Name": "web", "LoadBalancer": {"Policy": "maglev", "HashPolicies": [{
      "Field": "body", "FieldValue": "x"}]}}
      """#,
      "LoadBalancer.HashPolicies[0]: unknown Field \"body\"; use header, cookie or query_parameter"),
    Refusal(
      #"""
      {"Kind": "service-resolver", "Name": "web", "LoadBalancer": {"Policy": "maglev", "HashPolicies": [{
      "Field": "header", "FieldValue": "x", "SourceIP": true}]}}
      """#,
      "LoadBalancer.HashPolicies[0]: SourceIP and Field \"header\" are both set; split them into two policies"),
    Refusal(
      #"""
      {"Kind": "service-resolver", "Name": "web", "LoadBalancer": {"Policy": "maglev", "HashPolicies": [{
      "Field": "header"}]}}
      """#,
      "LoadBalancer.HashPolicies[0]: Field \"header\" has no FieldValue; name the one to hash"),
    Refusal(
      #"""
      {"Kind": "service-resolver", "Name": "web", "LoadBalancer": {"Policy": "maglev", "HashPolicies": [{
      "FieldValue": "x"}]}}
      """#,
      "LoadBalancer.HashPolicies[0]: FieldValue is set without Field; say whether it is a header, a cookie "
        + "or a query_parameter"),
    Refusal(
      #"""
      {"Kind": "service-resolver", "Name": "web", "LoadBalancer": {"Policy": "maglev", "HashPolicies": [{
      "Field": "header", "FieldValue": "x", "CookieConfig": {"Path": "/"}}]}}
      """#,
      "LoadBalancer.HashPolicies[0]: CookieConfig has no effect with Field \"header\"; remove it, or use cookie"),
    Refusal(
      #"""
      {"Kind": "service-resolver", "Name": "web", "LoadBalancer": {"Policy": "maglev", "HashPolicies": [{
      "Field": "cookie", "FieldValue": "x", "CookieConfig": {"Session": true, "TTL": "3s"}}]}}
      """#,
      "LoadBalancer.HashPolicies[0]: CookieConfig sets both Session and TTL; keep one"),
    Refusal(
      #"""
      {"Kind": "service-resolver", "Name": "web", "Failover": {"*": {"Targets": [{"Service": "a",
      "Namespace": "n"}]}}}
      """#,
      "Failover[\"*\"].Targets[0]: Namespace is not supported; remove it"),
    Refusal(
      #"{"Kind": "service-resolver", "Name": "web", "PrioritizeByLocality": {"Mode": "near"}}"#,
      "unknown PrioritizeByLocality.Mode \"near\"; use failover or none"),
  ]

  @Test("invalid entries are rejected with the reason", arguments: refused)
  func refuses(_ row: Refusal) { #expect(preparation(of: row.body) == row.text) }

  @Test func anInvalidFilterIsRejectedWithTheReasonOfItsParser() throws {
    let filter = "Service.Meta.version = v1"
    let error = try #require(throws: FilterError.self) { try FilterSyntax.check(filter) }
    #expect(
      preparation(of: #"{"Kind": "service-resolver", "Name": "web", "Subsets": {"v1": {"Filter": "\#(filter)"}}}"#)
        == "the Filter of subset \"v1\" cannot be parsed: \(error.detail)")
  }

  static let accepted: [String] = [
    #"{"Kind": "service-resolver", "Name": "web", "Subsets": {"v1": {"Filter": "Nothing.Known == v1"}}}"#,
    #"{"Kind": "service-resolver", "Name": "web", "Redirect": {"Service": "other"}, "Subsets": {"v1": {}}}"#,
  ]

  @Test("unusual but valid entries are accepted", arguments: accepted)
  func accepts(_ body: String) { #expect(preparation(of: body) == nil) }

  static let normalized: [Normalization] = [
    Normalization(
      #"{"Kind": "service-resolver", "Name": "web"}"#,
      #"{"Kind": "service-resolver", "Name": "web"}"#),
    Normalization(
      #"""
      {"Kind": "service-resolver", "Name": "web", "DefaultSubset": "v1", "ConnectTimeout": "15s",
      "RequestTimeout": "1m30s", "Subsets": {"v1": {"Filter": "Service.Meta.version == v1"}, "v2": {
      "Filter": "Service.Meta.version == v2", "OnlyPassing": true}, "all": {}}, "Failover": {"v2": {
      "ServiceSubset": "v1"}, "*": {"Service": "backup", "Datacenters": ["dc2", "dc3"]}}, "LoadBalancer": {
      "Policy": "ring_hash", "RingHashConfig": {"MinimumRingSize": 3, "MaximumRingSize": 10}, "HashPolicies": [{
      "Field": "cookie", "FieldValue": "chocolate-chip", "CookieConfig": {"TTL": "1h", "Path": "/"}}, {
      "SourceIP": true, "Terminal": true}]}}
      """#,
      #"""
      {"ConnectTimeout": "15s", "RequestTimeout": "1m30s", "Kind": "service-resolver", "Name": "web",
      "DefaultSubset": "v1", "Subsets": {"all": {}, "v1": {"Filter": "Service.Meta.version == v1"}, "v2": {
      "Filter": "Service.Meta.version == v2", "OnlyPassing": true}}, "Failover": {"*": {"Service": "backup",
      "Datacenters": ["dc2", "dc3"]}, "v2": {"ServiceSubset": "v1"}}, "LoadBalancer": {"Policy": "ring_hash",
      "RingHashConfig": {"MinimumRingSize": 3, "MaximumRingSize": 10}, "HashPolicies": [{"Field": "cookie",
      "FieldValue": "chocolate-chip", "CookieConfig": {"TTL": 3600000000000, "Path": "/"}}, {"SourceIP": true,
      "Terminal": true}]}}
      """#),
    Normalization(
      #"{"Kind": "service-resolver", "Name": "moved", "Redirect": {"Service": "web", "ServiceSubset": "v2"}}"#,
      #"{"Kind": "service-resolver", "Name": "moved", "Redirect": {"Service": "web", "ServiceSubset": "v2"}}"#),
    Normalization(
      #"{"Kind": "service-resolver", "Name": "far", "Redirect": {"Datacenter": "dc2"}}"#,
      #"{"Kind": "service-resolver", "Name": "far", "Redirect": {"Datacenter": "dc2"}}"#),
    Normalization(
      #"""
      {"Kind": "service-resolver", "Name": "peers", "Failover": {"*": {"Targets": [{"Peer": "east"}, {
      "Service": "web", "ServiceSubset": "v1"}, {"Datacenter": "dc2"}]}}, "ConnectTimeout": 3000000000}
      """#,
      #"""
      {"ConnectTimeout": "3s", "Kind": "service-resolver", "Name": "peers", "Failover": {"*": {"Targets": [{
      "Peer": "east"}, {"Service": "web", "ServiceSubset": "v1"}, {"Datacenter": "dc2"}]}}}
      """#),
    Normalization(
      #"""
      {"kind": "service-resolver", "name": "lb", "connect_timeout": "500ms", "load_balancer": {
      "policy": "least_request", "least_request_config": {"choice_count": 5}}}
      """#,
      #"""
      {"ConnectTimeout": "500ms", "Kind": "service-resolver", "Name": "lb", "LoadBalancer": {
      "Policy": "least_request", "LeastRequestConfig": {"ChoiceCount": 5}}}
      """#),
    Normalization(
      #"""
      {"kind": "service-resolver", "name": "snake", "default_subset": "one", "subsets": {"one": {
      "filter": "Service.Tags contains \"one\"", "only_passing": true}}, "failover": {"one": {
      "service_subset": "one", "datacenters": ["dc9"]}}}
      """#,
      #"""
      {"Kind": "service-resolver", "Name": "snake", "DefaultSubset": "one", "Subsets": {"one": {
      "Filter": "Service.Tags contains \"one\"", "OnlyPassing": true}}, "Failover": {"one": {
      "ServiceSubset": "one", "Datacenters": ["dc9"]}}}
      """#),
  ]

  @Test("entries are normalised, with defaults", arguments: normalized)
  func normalizes(_ row: Normalization) throws {
    #expect(try stored(row.body) == compact(row.stored))
  }
}
