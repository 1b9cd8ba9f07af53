import Model
import NIOCore
import ProconsulProxySpec
import ProconsulSystem
import ProconsulTelemetry

/// What open downstream connections have carried so far.
struct OpenTraffic {
  var connections = 0
  var bytesToUpstream = 0
  var bytesFromUpstream = 0
  var unreadBytes = 0
  var unwrittenBytes = 0

  fileprivate mutating func add(_ downstream: DownstreamConnection) {
    connections += 1
    guard let tunnel = downstream.tunnel else { return }
    bytesToUpstream += tunnel.bytesReceived
    bytesFromUpstream += tunnel.bytesSent
    unreadBytes += downstream.connection.unreadBytes
    unwrittenBytes += (try? downstream.connection.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
  }
}

extension Worker {
  /// - Parameter isFirst: whether it also reports what is the same for all workers, and must not be added up.
  func addMetrics(to samples: inout PrometheusSamples, isFirst: Bool) {
    assertInEventLoop()
    let source = EnvoyLabels.source(
      service: configuration.snapshot.service, scope: configuration.snapshot.scope,
      datacenter: configuration.snapshot.datacenter)
    var open: [ObjectIdentifier: OpenTraffic] = [:]
    for downstream in downstreams.values {
      for case let stats? in [downstream.stats, downstream.tunnel?.cluster?.stats] {
        open[ObjectIdentifier(stats), default: OpenTraffic()].add(downstream)
      }
    }
    for cluster in clusters.values {
      let labels = "\(source),\(EnvoyLabels.cluster(cluster.settings.name))"
      cluster.stats.addClusterMetrics(
        labels: labels, open: open[ObjectIdentifier(cluster.stats)] ?? OpenTraffic(), to: &samples)
      if isFirst { addGauges(of: cluster, labels, to: &samples) }
    }
    for (chain, stats) in downstreamStats.chains {
      let labels = "\(source),\(EnvoyLabels.chain(chain.label, isTCP: chain.isTCP))"
      addMetrics(of: chain, stats, open[ObjectIdentifier(stats)] ?? OpenTraffic(), labels, to: &samples)
    }
    addListenerMetrics(source, to: &samples)
    addServerMetrics(source, isFirst: isFirst, to: &samples)
    addOwnMetrics(to: &samples)
  }

  private func addGauges(of cluster: Cluster, _ labels: String, to samples: inout PrometheusSamples) {
    let gauges: KeyValuePairs = [
      "membership_total": cluster.settings.endpoints.count,
      "membership_healthy": cluster.healthyCount,
      "upstream_cx_active": cluster.breakers.connections.current,
      "upstream_rq_active": cluster.breakers.requests.current,
    ]
    for (name, value) in gauges { samples.add("envoy_cluster_\(name)", labels, value, type: "gauge") }
  }

  private func addMetrics(
    of chain: DownstreamStats.Chain, _ stats: TrafficStats, _ open: OpenTraffic, _ labels: String,
    to samples: inout PrometheusSamples
  ) {
    let prefix = chain.isTCP ? "envoy_tcp_downstream" : "envoy_http_downstream"
    samples.add("\(prefix)_cx_total", labels, stats.connections)
    guard chain.isTCP else {
      samples.add("\(prefix)_cx_active", labels, open.connections, type: "gauge")
      stats.addRequestMetrics(prefix: prefix, labels: labels, to: &samples)
      return
    }
    samples.add("\(prefix)_cx_rx_bytes_total", labels, stats.bytesToUpstream + open.bytesToUpstream)
    samples.add("\(prefix)_cx_tx_bytes_total", labels, stats.bytesFromUpstream + open.bytesFromUpstream)
    samples.add("\(prefix)_cx_rx_bytes_buffered", labels, open.unreadBytes, type: "gauge")
    samples.add("\(prefix)_cx_tx_bytes_buffered", labels, open.unwrittenBytes, type: "gauge")
  }

  private func addListenerMetrics(_ source: String, to samples: inout PrometheusSamples) {
    let open = downstreams.values.reduce(into: [ListenAddress: Int]()) { $0[$1.address, default: 0] += 1 }
    for (address, counts) in downstreamStats.listeners {
      let labels = "\(source),\(EnvoyLabels.listener(address))"
      samples.add("envoy_listener_downstream_cx_total", labels, counts.accepted)
      samples.add("envoy_listener_downstream_cx_active", labels, open[address] ?? 0, type: "gauge")
      samples.add("envoy_listener_downstream_cx_overload_reject", labels, counts.overLimit)
    }
  }

  private func addServerMetrics(_ source: String, isFirst: Bool, to samples: inout PrometheusSamples) {
    samples.add("envoy_server_concurrency", source, 1, type: "gauge")
    guard isFirst else { return }
    let memory = ProcessStatus.dataBytes
    let gauges: KeyValuePairs = [
      "live": isDraining ? 0 : 1,
      "uptime": Int((ContinuousClock.now - shared.startedAt).components.seconds),
      "memory_allocated": Int(memory.resident),
      "memory_heap_size": Int(memory.reserved),
    ]
    for (name, value) in gauges { samples.add("envoy_server_\(name)", source, value, type: "gauge") }
  }

  /// Those that Envoy does not have.
  private func addOwnMetrics(to samples: inout PrometheusSamples) {
    let source = PrometheusSamples.labels([
      "consul_source_service": configuration.snapshot.service,
      "consul_source_datacenter": configuration.snapshot.datacenter,
    ])
    for (name, stats) in routeStats {
      let labels = "\(source),\(PrometheusSamples.labels(["route": name]))"
      stats.addRequestMetrics(prefix: "consul_proxy_route", labels: labels, to: &samples)
    }
    for reason in RejectionReason.allCases {
      samples.add("consul_proxy_refused_total", "\(source),reason=\"\(reason.rawValue)\"", rejections[reason] ?? 0)
    }
    samples.add("consul_proxy_connections", source, connections.count, type: "gauge")
    guard let queue = spanExporter?.queue else { return }
    samples.add("consul_proxy_spans_exported_total", source, queue.exported)
    samples.add("consul_proxy_spans_dropped_total", source, queue.dropped)
    samples.add("consul_proxy_span_export_retries_total", source, queue.retries)
  }
}
