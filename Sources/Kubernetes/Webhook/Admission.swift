import Model

/// Answers the API server's `AdmissionReview`s. It needs neither the lease nor the servers.
struct Admission: Sendable {
  let settings: InjectionSettings
  let api: KubernetesAPI

  /// - Parameter isGateway: whether the request came through the webhook for gateway pods.
  func answer(_ review: Dynamic, isGateway: Bool) async -> Dynamic {
    let request = review.member("request")
    var response: Dynamic = ["uid": .string(request.text("uid")), "allowed": true]
    func propose(_ patch: [Dynamic]) {
      response.set("patchType", "JSONPatch")
      response.set("patch", .string(Base64.encode(Array(Dynamic.array(patch).json.utf8))))
    }
    do {
      let object = KubernetesObject(request.member("object"))
      if let kind = CustomResourceKind(rawValue: request.member("kind").text("kind")) {
        response.set("warnings", Dynamic(texts: try await warnings(about: object, of: kind)))
      } else if isGateway {
        propose(try GatewayInjection.patch(object, settings.current()))
      } else if case let pod = settings.addingDefaults(to: object), try SidecarInjection.isWanted(by: pod) {
        let name = try await fallbackName(of: pod)
        let injection = try SidecarInjection(
          pod, fallbackName: name, isSelected: await isSelected(pod), settings.current())
        propose(injection.patch)
        response.set("warnings", Dynamic(texts: injection.warnings))
      }
    } catch {
      response.set("allowed", false)
      response.set("status", ["code": 400, "message": .string("\(error)")])
    }
    return ["apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "response": response]
  }

  /// - Throws: if the resource is invalid, or would take pods out of service.
  private func warnings(about resource: KubernetesObject, of kind: CustomResourceKind) async throws -> [String] {
    let placement = settings.placement
    let review = EntryReview(try kind.entry(of: resource, placement))
    if review.outage != nil {
      var pods: [KubernetesObject] = []
      try await api.list("/api/v1/pods", labels: "\(placement.podLabel.key)=\(placement.podLabel.value)") {
        pods.append($0)
      }
      let service = kind == .serviceDefaults ? kind.entryName(of: resource, placement) : nil
      try review.check(service: service, pods, placement)
    }
    return review.warnings
  }

  private func services(selecting pod: KubernetesObject) async throws -> [KubernetesService] {
    var services: [KubernetesService] = []
    try await api.list("/api/v1/namespaces/\(pod.namespace)/services") { services.append(KubernetesService($0)) }
    return services.filter { $0.selects(pod.labels) }
  }

  /// Asks the API server only about a pod without a port.
  private func isSelected(_ pod: KubernetesObject) async -> Bool {
    let options = try? PodOptions(pod, hasNamespaces: settings.placement.hasTenancy)
    guard options?.port == 0, pod.namespace.isPlainName else { return false }
    return (try? await services(selecting: pod))?.isEmpty == false
  }

  /// The service account's name; without ACLs, that of the Service in front of the pod if there is one.
  private func fallbackName(of pod: KubernetesObject) async throws -> String {
    let options = try PodOptions(pod, hasNamespaces: settings.placement.hasTenancy)
    guard settings.authMethod.isEmpty, options.service == nil, pod.namespace.isPlainName else {
      return pod.serviceAccount
    }
    if let name = options.kubernetesService { return name }
    if let front = try await services(selecting: pod).min(by: KubernetesService.namesPodsBefore) { return front.name }
    if pod.serviceAccount != "default" { return pod.serviceAccount }
    throw Annotations.problem("connect-service", "it is needed, because no Service selects the pod")
  }
}
