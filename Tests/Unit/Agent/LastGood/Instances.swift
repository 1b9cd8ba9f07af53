import Model
import ProconsulBaseSubjects

/// An instance of `web` with the check `c` and that of its node's agent.
func instance(_ id: String, on nodeName: String, _ status: CheckStatus = .passing, tags: [String] = [])
  -> ServiceInstance
{
  var node = Node()
  node.node = nodeName
  var service = NodeService()
  service.id = id
  service.service = "web"
  service.tags = tags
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
