import Model
import ProconsulMeshRules

/// A service whose custom resource leads its calls elsewhere, so that it can be called without having a pod.
struct VirtualService: Sendable, Hashable {
  let name: ServiceName
  /// `namespace/name` of the resource. The Kubernetes Service with the same name gives the service its cluster IP.
  let key: String
}

extension VirtualService {
  init?(_ resource: CustomResource) {
    guard resource.release == nil, (try? resource.entry.get())?.divertsCalls == true else { return nil }
    self.init(name: resource.entryName, key: resource.key)
  }
}
