import Model
import ProconsulKernel

extension LogFeature {
  static let namedPorts = LogFeature(name: "a service with named ports", consul: ReleaseNumber(1, 22))
  /// The servers assign a virtual IP to each such port, which those of Consul would not do in the same way.
  static let meshPorts = LogFeature(name: "a named port in the mesh", consul: nil)
}

extension NodeService {
  /// What a server must support to store this instance.
  var features: [LogFeature] {
    var features: [LogFeature] = ports.isEmpty ? [] : [.namedPorts]
    let sidecar = connect.isEmptyValue ? nil : connect.value.sidecarService?.value
    if sidecar?.ports.isEmpty == false { features.append(.namedPorts) }
    if !meshPorts.isEmpty || proxy.value.namesPorts || sidecar?.proxy?.value.namesPorts == true {
      features.append(.meshPorts)
    }
    return features
  }
}

extension ConnectProxyConfig {
  fileprivate var namesPorts: Bool { !localServicePorts.isEmpty || upstreams.contains { !$0.destinationPort.isEmpty } }
}
