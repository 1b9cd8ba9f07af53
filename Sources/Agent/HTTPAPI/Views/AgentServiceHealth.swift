import Model
import ProconsulLocalAgent

/// A local service with its checks, as `/v1/agent/health/service/…` shows it.
struct AgentServiceHealth {
  let health: ServiceHealth
  let datacenter: String

  func encodeJSON(_ writer: inout JSONWriter) {
    writer.beginObject()
    writer.member("AggregatedStatus")
    writer.string(health.status.rawValue)
    writer.member("Service")
    AgentService(health.service, datacenter: datacenter).encodeJSON(&writer)
    writer.member("Checks")
    if health.checks.isEmpty {
      writer.null()
    } else {
      writer.array(health.checks) { ClientHealthCheck(ofAgent: $1).encodeJSON(&$0) }
    }
    writer.endObject()
  }
}
