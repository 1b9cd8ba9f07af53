extension Worker {
  func addMetrics(to samples: inout PrometheusSamples) {
    assertInEventLoop()
    let source = PrometheusSamples.labels([
      "consul_source_service": configuration.snapshot.service,
      "consul_source_datacenter": configuration.snapshot.datacenter,
    ])
    for cluster in clusters.values {
      cluster.stats.addClusterMetrics(labels: "\(source),\(destinationLabels(of: cluster))", to: &samples)
    }
    for (name, stats) in routeStats {
      let labels = "\(source),\(PrometheusSamples.labels(["route": name]))"
      stats.addRequestMetrics(prefix: "consul_proxy_route", labels: labels, to: &samples)
    }
    for reason in RejectionReason.allCases {
      samples.add("consul_proxy_refused_total", "\(source),reason=\"\(reason.rawValue)\"", rejections[reason] ?? 0)
    }
    samples.add("consul_proxy_connections", source, connections.count, type: "gauge")
  }

  private func destinationLabels(of cluster: Cluster) -> String {
    let settings = cluster.settings
    let isLocal = settings.role == .local
    var datacenter = settings.source?.datacenter ?? ""
    if datacenter.isEmpty { datacenter = configuration.snapshot.datacenter }
    return PrometheusSamples.labels([
      "envoy_cluster_name": settings.name,
      "consul_destination_service": isLocal ? "" : settings.service,
      "consul_destination_datacenter": isLocal ? "" : datacenter,
    ])
  }
}
