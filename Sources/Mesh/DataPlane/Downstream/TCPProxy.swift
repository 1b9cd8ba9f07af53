import NIOCore
import ProconsulProxySpec

/// Connects a downstream connection to an instance of a cluster, and joins the two in a tunnel.
struct TCPProxy {
  let downstream: any TunnelEnd
  /// Nil if no cluster has the configured name, or the SNI.
  let cluster: Cluster?
  let info: StreamInfo

  func connect(retriesLeft: Int = RetryPolicy.transparentRetriesMax) {
    let worker = downstream.worker
    let start = worker.loop.now
    guard let cluster else {
      fail(.noRoute)
      return
    }
    guard let (chosen, instance) = cluster.chooseInstance(hash: nil, for: info, at: start) else {
      worker.logThrottled("no healthy instance", ["service": cluster.settings.service])
      fail(.noHealthyUpstream)
      return
    }
    info.cluster = chosen
    info.instance = instance
    guard !chosen.hasReachedConnectionLimit else {
      fail(.overflow)
      return
    }
    instance.activeCount += 1
    chosen.connect(to: instance) { upstream in
      chosen.record(upstream == nil ? .gatewayFailure : .success, of: instance, since: start)
      if let upstream {
        upstream.onClose.append { instance.activeCount -= 1 }
        Tunnel.join(downstream: downstream, upstream: upstream, info: info)
        return
      }
      instance.activeCount -= 1
      if retriesLeft > 0, downstream.isOpen {
        connect(retriesLeft: retriesLeft - 1)
      } else {
        fail(.connectFailure)
      }
    }
  }

  private func fail(_ failure: Failure) {
    info.failure = failure
    downstream.abort()
  }
}
