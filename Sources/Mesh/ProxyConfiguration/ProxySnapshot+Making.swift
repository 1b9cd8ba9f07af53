import Model
import ProconsulKernel
import ProconsulProxySpec

extension ProxySnapshot {
  /// What a proxy has to do, by its registration and the answers that there are.
  package static func make(for registration: ProxyRegistration, from inputs: inout some ProxyInputs) -> ProxySnapshot {
    var snapshot =
      registration.service.kind == ServiceKind.connectProxy
      ? sidecar(registration, from: &inputs) : gateway(registration, from: &inputs)
    snapshot.removeRepetitions()
    return snapshot
  }

  /// Fills in the instances of all clusters, for a proxy that takes everything in one piece.
  package mutating func addEndpoints(from inputs: inout some ProxyInputs) {
    for index in clusters.indices where clusters[index].discovery == .followed {
      clusters[index].endpoints = clusters[index].source?.endpoints(from: &inputs) ?? []
    }
  }

  /// Notes a service that config entries make impossible to call.
  mutating func leaveOut(_ service: String, _ reason: ServerError) {
    let problem = "\(service): \(reason)"
    if !problems.contains(problem) { problems.append(problem) }
    isIncomplete = true
  }

  /// Several upstreams may lead to one cluster, and to what its service changes. There can be thousands.
  private mutating func removeRepetitions() {
    var names: Set<String> = []
    clusters.removeAll { !names.insert($0.name).inserted }
    var tables: Set<String> = []
    routeTables.removeAll { !tables.insert($0.name).inserted }
    var known: Set<[UInt8]> = []
    extensions.removeAll { !$0.upstream.isEmpty && !known.insert($0.messagePack).inserted }
  }
}
