import Model
/// The labels that Envoy derives from the names of its statistics, with the bootstrap configuration of `consul connect envoy`.
/// Empty labels are left out, which Prometheus takes to be the same, and so are the names from before Consul 1.9.
enum EnvoyLabels {
  /// Those of every metric.
  static func source(service: String, scope: Scope, datacenter: String) -> String {
    join([
      "local_cluster": service, "consul_source_service": service, "consul_source_namespace": scope.namespace,
      "consul_source_partition": scope.partition, "consul_source_datacenter": datacenter,
    ])
  }

  /// - Parameter name: `[HASH~][SUBSET.]SERVICE.NAMESPACE.[PARTITION.]DATACENTER.ROUTING.TRUST-DOMAIN.consul`, or any other.
  static func cluster(_ name: String) -> String {
    let target = name.trimmingPrefix("passthrough~")
    let all = target.split(separator: ".")
    guard (6...8).contains(all.count), all.last == "consul" else { return join(["envoy_cluster_name": name]) }
    var parts = all.map(String.init)
    let hash = all[0].lastIndex(of: "~").map { String(all[0][..<$0]) } ?? ""
    if !hash.isEmpty { parts[0] = String(all[0].dropFirst(hash.count + 1)) }
    let hasPartition = parts.count > 6 && parts[parts.count - 3] == "internal-v1"
    let subset = parts.count > (hasPartition ? 7 : 6) ? parts.removeFirst() : ""
    let partition = parts.count > 6 ? parts.remove(at: 2) : ""
    let isInternal = parts[3].hasPrefix("internal")
    return join([
      "envoy_cluster_name": String(name.prefix { $0 != "." }),
      "consul_destination_custom_hash": hash,
      "consul_destination_service_subset": subset,
      "consul_destination_service": parts[0],
      "consul_destination_namespace": parts[1],
      "consul_destination_partition": isInternal ? partition : "",
      "consul_destination_datacenter": isInternal ? parts[2] : "",
      "consul_destination_peer": parts[3] == "external" ? parts[2] : "",
      "consul_destination_routing_type": parts[3],
      "consul_destination_trust_domain": parts[4],
      "consul_destination_target": all.dropLast(3).joined(separator: "."),
      "consul_destination_full_target": all.dropLast().joined(separator: "."),
    ])
  }

  /// - Parameter label: `upstream.SERVICE.NAMESPACE.PARTITION.DATACENTER`, `upstream_peered.SERVICE.NAMESPACE.PEER`, or any other.
  static func chain(_ label: String, isTCP: Bool) -> String {
    let prefix = isTCP ? "envoy_tcp_prefix" : "envoy_http_conn_manager_prefix"
    let parts = label.split(separator: ".").map(String.init)
    let isPeered = parts.first == "upstream_peered" && parts.count == 4
    guard isPeered || parts.first == "upstream" && parts.count == 5 else { return join([prefix: label]) }
    return join([
      prefix: parts[0], "consul_upstream_service": parts[1], "consul_upstream_namespace": parts[2],
      "consul_upstream_peer": isPeered ? parts[3] : "", "consul_upstream_partition": isPeered ? "" : parts[3],
      "consul_upstream_datacenter": isPeered ? "" : parts[4],
    ])
  }

  static func listener(_ address: ListenAddress) -> String {
    join(["envoy_listener_address": address.description.replacing(":", with: "_")])
  }

  private static func join(_ pairs: KeyValuePairs<String, String>) -> String {
    pairs.filter { !$0.value.isEmpty }.map { PrometheusSamples.labels([$0.key: $0.value]) }.joined(separator: ",")
  }
}
