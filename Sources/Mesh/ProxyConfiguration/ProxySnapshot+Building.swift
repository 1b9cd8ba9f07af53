import Model
import ProconsulKernel
package import ProconsulProxySpec

/// # ProxyConfiguration
///
/// Builds the `ProxySnapshot` of a sidecar or gateway from its registration and from query results (`ProxyInputs`). Pure
/// functions: watching the queries is the control plane's job.
///
///     registration, config entries, intentions, chains, certificates ──▶ ProxySnapshot
///     service instances ──▶ the endpoints of an EndpointSource, shared by all proxies

extension ProxySnapshot {
  /// Builds a proxy's snapshot from its registration and the results available so far.
  package static func make(for registration: ProxyRegistration, from inputs: inout some ProxyInputs) -> ProxySnapshot {
    var snapshot =
      registration.service.proxyKind == .sidecar
      ? sidecar(registration, from: &inputs) : gateway(registration, from: &inputs)
    snapshot.removeDuplicates()
    snapshot.limitRequestHeaders(by: registration.service.proxy.value.config)
    return snapshot
  }

  /// Records a service that is omitted because its config entries are invalid.
  mutating func omit(_ service: String, _ reason: ServerError) {
    let problem = "\(service): \(reason)"
    if !problems.contains(problem) { problems.append(problem) }
    isIncomplete = true
  }

  /// Several upstreams may share a cluster and its extensions. There can be thousands of them.
  private mutating func removeDuplicates() {
    var names = Set<String>(minimumCapacity: clusters.count)
    clusters.removeAll { !names.insert($0.name).inserted }
    var tables: Set<String> = []
    routeTables.removeAll { !tables.insert($0.name).inserted }
    var known: Set<[UInt8]> = []
    extensions.removeAll { !$0.upstream.isEmpty && !known.insert($0.messagePack).inserted }
  }
}
