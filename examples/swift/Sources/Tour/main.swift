// Keys, services, queries and events. Leaves nothing behind.
import ConsulClient
import Foundation

let client = try ConsulClient(ClientConfiguration(environment: ProcessInfo.processInfo.environment))

try await client.kv.put(KVPair(key: "tour/color", text: "blue"))
for try await pair in client.watch({ try await client.kv.get("tour/color", $0) }) {
  print("color:", pair?.text ?? "none")
  guard var pair, pair.text == "blue" else { break }
  pair.value = Array("green".utf8)
  try await client.transaction([.kv(.cas, pair), .kv(.set, KVPair(key: "tour/previous", text: "blue"))])
}

do {
  try await client.transaction([.kv(.deleteTree, KVPair(key: "tour/")), .kv(.get, KVPair(key: "tour/missing"))])
} catch let rollback as Consul.RolledBack {
  print("rolled back at:", rollback.reasons.keys.sorted(), try await client.kv.keys(prefix: "tour/").value)
}

for port in [8081, 8082] {
  try await client.agent.register(.init(name: "tour", id: "tour-\(port)", port: port, tags: ["v1"]))
  try await client.agent.register(.ttl(.seconds(60)), id: "alive-\(port)", service: "tour-\(port)")
  try await client.agent.update(check: "alive-\(port)", to: .passing, output: "fine")
}
print("checks:", try await client.agent.healthChecks().values.filter { $0.serviceName == "tour" }.map(\.output))
for try await instances in client.watch({ try await client.health.instances(of: "tour", tags: ["v1"], $0) })
where instances.count == 2 { break }

let balancer = try await ServiceBalancer(client, service: "tour")
var ports: [Int] = []
for _ in 1...4 {
  try await balancer.withInstance(attempts: 2) { instance in ports.append(instance.port) }
}
print("called:", ports.sorted())

var query = Consul.PreparedQuery()
(query.name, query.service.service, query.service.failover.nearestN) = ("nearest-tour", "tour", 2)
let queryID = try await client.queries.create(query)
print("query:", try await client.queries.execute("nearest-tour").instances.map(\.port).sorted())

// A database on a machine without an agent.
var (node, database) = (Consul.Node(), Consul.Service())
(node.node, node.address) = ("tour-db", "192.0.2.7")
(database.id, database.service, database.port) = ("db", "tour-db", 5432)
var reachable = Consul.HealthCheck()
(node.meta, reachable.name, reachable.status) = (["rack": "r1"], "reachable", "passing")
try await client.catalog.register(node, service: database, checks: [reachable])
database.port = 5433
print("moved to:", try await client.transaction([.service(.set, database, node: "tour-db")]).services.map(\.port))
for instance in try await client.health.instances(of: "tour-db").value {
  print("external:", instance.host, instance.port, instance.node.meta["rack"] ?? "", instance.checks.map(\.name))
}

let eventID = try await client.events.fire("tour", payload: Array("1.2".utf8))
for try await events in client.watch({ try await client.events.list(name: "tour", $0) }) {
  guard let event = events.first(where: { $0.id == eventID }) else { continue }
  print("event:", String(decoding: event.payload.bytes, as: UTF8.self))
  break
}

let lock = DistributedLock(client: client, key: "tour/leader")
if try await lock.acquire() {
  let holder = try await client.kv.get("tour/leader").value?.session ?? ""
  print("lock delay:", try await client.sessions.read(holder).value?.lockDelay.description ?? "")
  try await lock.release()
}

try await client.queries.delete(queryID)
try await client.catalog.deregister(node: "tour-db")
try await client.kv.delete(prefix: "tour/")
for (id, service) in try await client.agent.services() where service.service == "tour" {
  try await client.agent.deregister(service: id)
}
