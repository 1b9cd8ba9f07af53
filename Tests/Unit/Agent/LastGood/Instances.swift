import Model
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulKernel

/// An instance of `web` with the check `c` and that of its node's agent.
func instance(_ id: String, on nodeName: String, _ status: CheckStatus = .passing, tags: [String] = [], port: Int = 80)
  -> ServiceInstance
{
  var node = Node()
  node.node = nodeName
  var service = NodeService()
  service.id = id
  service.service = "web"
  service.tags = tags
  service.port = port
  let checks = [check(CheckID.serfHealth, on: nodeName), check("c", on: nodeName, status, of: id)]
  return ServiceInstance(node: Row(node), service: Row(service), checks: checks.map { Row($0) })
}

func check(_ id: String, on node: String, _ status: CheckStatus = .passing, of service: String = "") -> HealthCheck {
  var check = HealthCheck()
  check.node = node
  check.checkID = id
  check.status = status.rawValue
  check.serviceID = service
  return check
}

extension [ServiceInstance] {
  var healthy: [String] { filter { $0.checks.areHealthy(onlyPassing: false) }.map(\.service.value.id) }
}

extension LocalKnowledge {
  /// The knowledge of the node `here`, for a reader that may see everything.
  init(_ own: [ServiceInstance], isPermitted: Bool = true) {
    self.init()
    node = instance("", on: "here").node
    for instance in own {
      add(instance.service.value, isPermitted: isPermitted)
      for check in instance.checks.dropFirst() { add(check.value) }
    }
    reader = { try? RequestAuthorization("", in: .default, OpenResolver()).reader() }
  }
}
