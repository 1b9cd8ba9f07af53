import Model
import ProconsulAuthorization
import ProconsulChecks
import ProconsulLocalAgent
import ProconsulMeshRules
import ProconsulSubjectTestSupport
import ProconsulTestSupport
import Synchronization
import Testing

@testable import ProconsulACL
@testable import ProconsulHTTPAPI
@testable import ProconsulHTTPServer
@testable import ProconsulKernel
@testable import ProconsulRoutes
@testable import ProconsulStore
@testable import ProconsulSubjects

/// Every route with three tokens: one that may do nothing, one that may do everything but what the route needs, and one that
/// may do just that. The table has to know every route: one that is missing fails the suite.
@Suite struct RoutePermissionTests {
  /// How a request is refused.
  enum Refusal {
    case status(Int)
    /// The response leaves out what the token may not see.
    case hidden
    /// The response has no instances. What was asked for is in it.
    case withoutNodes
  }

  struct Case {
    var path = ""
    var body = ""
    var needs: [Permission]
    /// Those of `needs` that a change takes because of whose record it meets, and not because of what the request says is its
    /// own. Without them nothing happens.
    var meets: [Permission] = []
    var refusal = Refusal.status(403)
    var success = 200
    /// For `hidden`: what only an authorized response has, if that is not the name "secret".
    var mark: String?
    /// Whether an authorized request waits for something that this suite lacks, so that it fails late or stays open.
    var isAwaited = false
    /// Whether the response is an endless stream.
    var isStream = false
    var hasNamespaces = false
  }

  /// Routes whose changes are about what their path, their body or the agent's node names, and about nothing else.
  private static let changesOnlyWhatItNames: Set = [
    "POST /v1/peering/token", "POST /v1/peering/establish", "DELETE /v1/peering/",
    "PUT /v1/kv-ttl/", "PUT /v1/kv-rollback/", "DELETE /v1/kv-history/",
    "PUT /v1/kv/", "DELETE /v1/kv/", "PUT /v1/session/create", "PUT /v1/session/destroy/", "PUT /v1/session/renew/",
    "POST /v1/query", "POST /v1/query/", "DELETE /v1/query/", "PUT /v1/event/fire/", "PUT /v1/snapshot",
    "PUT /v1/catalog/maintenance/", "PUT /v1/catalog/deregister", "PUT /v1/connect/ca/configuration", "PUT /v1/config",
    "DELETE /v1/config/", "PUT /v1/config-apply", "PUT /v1/config-rollback", "PUT /v1/connect/ca/rotation",
    "POST /v1/connect/intentions", "PUT /v1/connect/intentions/exact", "DELETE /v1/connect/intentions/exact",
    "PUT /v1/connect/intentions/", "DELETE /v1/connect/intentions/", "POST /v1/agent/connect/authorize",
    "POST /v1/discovery-chain/", "PUT /v1/coordinate/update", "PUT /v1/agent/join/", "PUT /v1/agent/leave",
    "PUT /v1/agent/force-leave/", "PUT /v1/agent/reload", "PUT /v1/agent/maintenance", "PUT /v1/agent/token/",
    "PUT /v1/agent/service/deregister/", "PUT /v1/agent/service/maintenance/", "PUT /v1/agent/check/deregister/",
    "PUT /v1/agent/check/pass/", "PUT /v1/agent/check/warn/", "PUT /v1/agent/check/fail/",
    "PUT /v1/agent/check/update/", "DELETE /v1/operator/raft/peer", "POST /v1/operator/raft/transfer-leader",
    "PUT /v1/operator/autopilot/configuration", "POST /v1/operator/keyring", "PUT /v1/operator/keyring",
    "DELETE /v1/operator/keyring", "PUT /v1/internal/service-virtual-ip", "POST /v1/agent/connect/proxy/",
    "PUT /v1/operator/feature/", "PUT /v1/operator/state/compare", "PUT /v1/operator/upgrade/finish",
    "PUT /v1/operator/throttles",
    "DELETE /v1/operator/throttles", "PUT /v1/operator/state/repair", "PUT /v1/connect/intentions/audit",
    "POST /v1/agent/connect/audit", "PUT /v1/operator/accept-cluster",
    "PUT /v1/namespace", "PUT /v1/namespace/", "DELETE /v1/namespace/", "PUT /v1/partition", "PUT /v1/partition/",
    "DELETE /v1/partition/", "PUT /v1/partition-key/", "PUT /v1/operator/enrollment",
    "PUT /v1/operator/enrollment/expel", "PUT /v1/operator/join-tokens", "DELETE /v1/operator/join-token/",
  ]

  /// Routes that need no permission of their own.
  private static let open: [Case] = []
  private static let auditedCall = #"{"SourceName":"any","DestinationName":"secret"}"#

  private static let session = "aaaaaaaa-0000-0000-0000-000000000001"
  private static let query = "aaaaaaaa-0000-0000-0000-000000000002"
  private static let token = "aaaaaaaa-0000-0000-0000-000000000003"
  fileprivate static let secret = "aaaaaaaa-0000-0000-0000-0000000000ff"
  private static let policy = "aaaaaaaa-0000-0000-0000-000000000004"
  private static let role = "aaaaaaaa-0000-0000-0000-000000000005"

  private static let intention = "aaaaaaaa-0000-0000-0000-000000000007"
  private static let rule = "aaaaaaaa-0000-0000-0000-000000000006"
  private static let node = "aaaaaaaa-0000-0000-0000-000000000008"
  /// Clients of `secret` would come to it.
  private static let proxy =
    #"{"Service":"new","Kind":"connect-proxy","Port":1,"Proxy":{"DestinationServiceName":"secret"}}"#
  private static let authMethod =
    #"{"Type":"aws-iam","Config":{"BoundIAMPrincipalARNs":["arn:aws:iam::123456789012:role/a"]}}"#

  private static let instance: [Permission] = [.nodeRead("secret"), .serviceRead("secret")]
  private static let ends: [Permission] = [.intentionRead("secret"), .intentionRead("any")]
  private static let enrolling: [Permission] = [.operatorWrite, .aclWrite]
  private static let aclRead = [Case(needs: [.aclRead])]

  static let table: [String: [Case]] = [
    "GET /v1/kv/": [
      Case(path: "secret", needs: [.keyRead("secret")]),
      Case(path: "?keys", needs: [.keyRead("secret")], refusal: .hidden),
      Case(path: "?recurse", needs: [.keyRead("secret")], refusal: .hidden),
    ],
    "PUT /v1/kv/": [Case(path: "secret", body: "x", needs: [.keyWrite("secret")])],
    "GET /v1/kv-changes/": [Case(needs: [.keyRead("secret")], refusal: .hidden)],
    "GET /v1/kv-list/": [
      Case(needs: [.keyRead("secret")], refusal: .hidden),
      Case(path: "?keys", needs: [.keyRead("secret")], refusal: .hidden),
    ],
    "GET /v1/kv-history/": [
      Case(path: "secret", needs: [.keyRead("secret")]),
      Case(path: "?recurse", needs: [.keyRead("secret")], refusal: .hidden),
    ],
    "DELETE /v1/kv-history/": [
      Case(path: "secret", needs: [.keyWrite("secret")]),
      Case(path: "sec?recurse", needs: [.keyWritePrefix("sec")]),
    ],
    "PUT /v1/kv-rollback/": [Case(path: "secret?to=1&dry-run", needs: [.keyWrite("secret"), .keyRead("secret")])],
    "PUT /v1/kv-ttl/": [Case(path: "secret?ttl=1h", body: "x", needs: [.keyWrite("secret")])],
    "DELETE /v1/kv/": [
      Case(path: "secret", needs: [.keyWrite("secret")]),
      Case(path: "sec?recurse", needs: [.keyWritePrefix("sec")]),
    ],
    "PUT /v1/txn": [
      Case(body: #"[{"KV":{"Verb":"get","Key":"secret"}}]"#, needs: [.keyRead("secret")], refusal: .hidden),
      Case(
        body: #"[{"KV":{"Verb":"delete","Key":"secret"}}]"#, needs: [.keyWrite("secret")], refusal: .status(409)),
      Case(
        body: #"[{"Node":{"Verb":"set","Node":{"ID":"\#(node)","Node":"new","Address":"192.0.2.9"}}}]"#,
        needs: [.nodeWrite("new"), .nodeWrite("other")], meets: [.nodeWrite("other")], refusal: .status(409)),
      Case(
        body: #"[{"Service":{"Verb":"set","Node":"secret","Service":{"ID":"secret","Service":"new"}}}]"#,
        needs: [.serviceWrite("new"), .serviceWrite("secret")], meets: [.serviceWrite("secret")],
        refusal: .status(409)),
      Case(
        body: #"[{"Service":{"Verb":"set","Node":"secret","Service":\#(proxy)}}]"#,
        needs: [.serviceWrite("new"), .serviceWrite("secret")], meets: [.serviceWrite("secret")],
        refusal: .status(409)),
      Case(
        body: #"[{"Check":{"Verb":"set","Check":{"Node":"secret","CheckID":"check-secret","ServiceID":"own"}}}]"#,
        needs: [.serviceWrite("own"), .serviceWrite("secret")], meets: [.serviceWrite("secret")],
        refusal: .status(409)),
    ],
    "PUT /v1/session/create": [
      Case(body: #"{"Node":"secret","NodeChecks":[]}"#, needs: [.sessionWrite("secret")])
    ],
    "PUT /v1/session/destroy/": [Case(path: session, needs: [.sessionWrite("secret")])],
    "PUT /v1/session/renew/": [Case(path: session, needs: [.sessionWrite("secret")])],
    "GET /v1/session/info/": [Case(path: session, needs: [.sessionRead("secret")], refusal: .hidden)],
    "GET /v1/session/node/": [Case(path: "secret", needs: [.sessionRead("secret")], refusal: .hidden)],
    "GET /v1/session/list": [Case(needs: [.sessionRead("secret")], refusal: .hidden)],
    "GET /v1/query": [Case(needs: [.queryRead("secret")], refusal: .hidden)],
    "POST /v1/query": [
      Case(body: #"{"Name":"new","Service":{"Service":"a"}}"#, needs: [.queryWrite("new")])
    ],
    "GET /v1/query/": [
      Case(path: query, needs: [.queryRead("secret")]),
      Case(path: "secret/explain", needs: [.queryRead("secret")]),
      Case(path: "secret/execute", needs: instance, refusal: .withoutNodes),
    ],
    // Always 405.
    "POST /v1/query/": open,
    "PUT /v1/query/": [
      Case(
        path: query, body: #"{"Name":"secret","Service":{"Service":"b"}}"#, needs: [.queryWrite("secret")]),
      Case(
        path: query, body: #"{"Name":"new","Service":{"Service":"b"}}"#,
        needs: [.queryWrite("new"), .queryWrite("secret")], meets: [.queryWrite("secret")]),
    ],
    "DELETE /v1/query/": [Case(path: query, needs: [.queryWrite("secret")])],
    "PUT /v1/event/fire/": [Case(path: "secret", needs: [.eventWrite("secret")])],
    "GET /v1/event/list": [Case(needs: [.eventRead("secret")], refusal: .hidden)],
    "GET /v1/snapshot": [Case(needs: [.aclWrite], isStream: true)],
    "PUT /v1/snapshot": [Case(body: "archive", needs: [.aclWrite])],
    "PUT /v1/catalog/register": [
      Case(body: #"{"Node":"new","Address":"192.0.2.9"}"#, needs: [.nodeWrite("new")]),
      Case(
        body: #"{"Node":"secret","Address":"192.0.2.1","Service":{"Service":"new"}}"#, needs: [.serviceWrite("new")]),
      Case(
        body: #"{"ID":"\#(node)","Node":"new","Address":"192.0.2.9"}"#,
        needs: [.nodeWrite("new"), .nodeWrite("other")], meets: [.nodeWrite("other")]),
      Case(
        body: #"{"Node":"absent","SkipNodeUpdate":true,"Service":{"Service":"new"}}"#,
        needs: [.serviceWrite("new"), .nodeWrite("absent")], meets: [.nodeWrite("absent")]),
      Case(
        body: #"{"Node":"secret","Address":"192.0.2.1","Service":{"ID":"SECRET","Service":"new"}}"#,
        needs: [.serviceWrite("new"), .serviceWrite("secret")], meets: [.serviceWrite("secret")]),
      Case(
        body: #"{"Node":"secret","Address":"192.0.2.1","Service":\#(proxy)}"#,
        needs: [.serviceWrite("new"), .serviceWrite("secret")], meets: [.serviceWrite("secret")]),
      Case(
        body: #"{"Node":"secret","SkipNodeUpdate":true,"Check":{"CheckID":"check-secret","ServiceID":"own"}}"#,
        needs: [.serviceWrite("own"), .serviceWrite("secret")], meets: [.serviceWrite("secret")]),
      Case(
        body: #"{"Node":"secret","SkipNodeUpdate":true,"Check":{"CheckID":"check-","ServiceID":"own"}}"#,
        needs: [.serviceWrite("own"), .nodeWrite("secret")], meets: [.nodeWrite("secret")]),
    ],
    "PUT /v1/catalog/deregister": [
      Case(body: #"{"Node":"secret"}"#, needs: [.nodeWrite("secret")])
    ],
    "GET /v1/catalog/datacenters": open,
    "PUT /v1/catalog/maintenance/": [Case(path: "secret?enable=true", needs: [.nodeWrite("secret")])],
    "GET /v1/catalog/contents": [Case(needs: [.nodeRead("secret")], refusal: .hidden)],
    "GET /v1/catalog/changes": [Case(needs: [.nodeRead("secret")], refusal: .hidden)],
    "GET /v1/catalog/history": [Case(needs: [.nodeRead("secret")], refusal: .hidden)],
    "GET /v1/health/services": [Case(needs: instance, refusal: .hidden)],
    "GET /v1/connect/ca/roots": open,
    "GET /v1/agent/connect/ca/roots": open,
    // The cluster of this suite has no authority.
    "GET /v1/connect/ca/configuration": [Case(needs: [.operatorWrite])],
    "PUT /v1/connect/ca/configuration": [
      Case(body: #"{"Provider":"consul","Config":{}}"#, needs: [.operatorWrite], success: 500)
    ],
    "PUT /v1/connect/ca/rotation": [Case(path: "?step=finish", needs: [.operatorWrite], success: 500)],
    "GET /v1/agent/connect/ca/leaf/": [Case(path: "secret", needs: [.serviceWrite("secret")], isAwaited: true)],
    "PUT /v1/config": [
      Case(body: #"{"Kind":"service-defaults","Name":"secret"}"#, needs: [.serviceWrite("secret")]),
      Case(body: #"{"Kind":"mesh"}"#, needs: [.meshWrite]),
      Case(
        body: #"{"Kind":"service-resolver","Name":"a","Redirect":{"Service":"secret"}}"#,
        needs: [.serviceRead("secret"), .serviceWrite("a")]),
      Case(
        body: #"{"Kind":"service-intentions","Name":"secret","Sources":[{"Name":"a","Action":"allow"}]}"#,
        needs: [.intentionWrite("secret")]),
    ],
    "GET /v1/config/": [
      Case(path: "service-defaults/secret", needs: [.serviceRead("secret")]),
      Case(path: "service-defaults", needs: [.serviceRead("secret")], refusal: .hidden),
      Case(path: "service-intentions/secret", needs: [.intentionRead("secret")]),
      Case(path: "", needs: [.serviceRead("secret"), .intentionRead("secret")], refusal: .hidden),
    ],
    "DELETE /v1/config/": [Case(path: "service-defaults/secret", needs: [.serviceWrite("secret")])],
    "PUT /v1/config-apply": [
      Case(
        path: "?dry-run", body: #"{"Entries":[{"Kind":"service-intentions","Name":"secret"}]}"#,
        needs: [.intentionRead("secret")])
    ],
    "GET /v1/config-history": [Case(path: "?kind=service-defaults&name=secret", needs: [.serviceRead("secret")])],
    "PUT /v1/config-rollback": [
      Case(path: "?kind=service-defaults&name=secret&to=1&dry-run", needs: [.serviceRead("secret")])
    ],
    // Read access to either service reveals the intention.
    "GET /v1/connect/intentions": [Case(needs: ends, refusal: .hidden)],
    "POST /v1/connect/intentions": [
      Case(
        body: #"{"SourceName":"a","DestinationName":"new","Action":"allow"}"#, needs: [.intentionWrite("new")])
    ],
    "GET /v1/connect/intentions/match": [
      Case(path: "?by=destination&name=secret", needs: [.intentionRead("secret")])
    ],
    "GET /v1/connect/intentions/check": [
      Case(path: "?source=a&destination=secret", needs: [.serviceRead("secret")])
    ],
    "GET /v1/connect/intentions/exact": [
      Case(path: "?source=any&destination=secret", needs: ends)
    ],
    "PUT /v1/connect/intentions/exact": [
      Case(
        path: "?source=a&destination=secret", body: #"{"Action":"allow"}"#, needs: [.intentionWrite("secret")])
    ],
    "DELETE /v1/connect/intentions/exact": [
      Case(path: "?source=any&destination=secret", needs: [.intentionWrite("secret")])
    ],
    "GET /v1/connect/intentions/": [Case(path: intention, needs: ends)],
    "PUT /v1/connect/intentions/": [
      Case(
        path: intention, body: #"{"SourceName":"any","DestinationName":"secret","Action":"deny"}"#,
        needs: [.intentionWrite("secret")])
    ],
    "DELETE /v1/connect/intentions/": [Case(path: intention, needs: [.intentionWrite("secret")])],
    "POST /v1/agent/connect/authorize": [
      Case(
        body: #"{"Target":"secret","ClientCertURI":"spiffe://a.consul/ns/default/dc/dc1/svc/any"}"#,
        needs: [.serviceWrite("secret"), .intentionRead("secret")])
    ],
    "GET /v1/discovery-chain/": [Case(path: "secret", needs: [.serviceRead("secret")])],
    "POST /v1/discovery-chain/": [Case(path: "secret", body: "{}", needs: [.serviceRead("secret")])],
    "GET /v1/exported-services": [Case(needs: [.meshRead])],
    "GET /v1/peerings": [Case(needs: [.peeringRead])],
    "GET /v1/peering/": [Case(path: "east", needs: [.peeringRead], success: 404)],
    "DELETE /v1/peering/": [Case(path: "east", needs: [.peeringWrite], success: 500)],
    "POST /v1/peering/token": [Case(body: #"{"PeerName": "Invalid"}"#, needs: [.peeringWrite], success: 500)],
    "POST /v1/peering/establish": [
      Case(body: #"{"PeerName": "east", "PeeringToken": "e30="}"#, needs: [.peeringWrite], success: 500)
    ],
    "GET /v1/namespaces": [Case(needs: [.operatorRead], refusal: .hidden, hasNamespaces: true)],
    "GET /v1/namespace/": [Case(path: "secret", needs: [.operatorRead], refusal: .status(404), hasNamespaces: true)],
    "PUT /v1/namespace": [Case(body: #"{"Name": "new"}"#, needs: [.operatorWrite], hasNamespaces: true)],
    "PUT /v1/namespace/": [Case(path: "secret", body: "{}", needs: [.operatorWrite], hasNamespaces: true)],
    "DELETE /v1/namespace/": [Case(path: "secret", needs: [.operatorWrite], hasNamespaces: true)],
    "PUT /v1/partition-key/": [Case(path: "secret?step=install", needs: [.operatorWrite], hasNamespaces: true)],
    "GET /v1/partitions": [Case(needs: [.operatorRead], refusal: .hidden, hasNamespaces: true)],
    "GET /v1/partition/": [Case(path: "secret", needs: [.operatorRead], refusal: .status(404), hasNamespaces: true)],
    "PUT /v1/partition": [Case(body: #"{"Name": "new"}"#, needs: [.operatorWrite], hasNamespaces: true)],
    "PUT /v1/partition/": [Case(path: "secret", body: "{}", needs: [.operatorWrite], hasNamespaces: true)],
    "DELETE /v1/partition/": [Case(path: "secret", needs: [.operatorWrite], hasNamespaces: true)],
    "GET /v1/catalog/nodes": [Case(needs: [.nodeRead("secret")], refusal: .hidden)],
    "GET /v1/catalog/services": [Case(needs: [.serviceRead("secret")], refusal: .hidden)],
    "GET /v1/catalog/service/": [Case(path: "secret", needs: instance, refusal: .hidden)],
    "GET /v1/catalog/connect/": [
      Case(path: "secret", needs: instance + [.serviceRead("secret-proxy")], refusal: .hidden)
    ],
    "GET /v1/catalog/node/": [Case(path: "secret", needs: instance, refusal: .hidden)],
    "GET /v1/catalog/node-services/": [Case(path: "secret", needs: instance, refusal: .hidden)],
    "GET /v1/catalog/gateway-services/": [Case(path: "secret", needs: [.serviceRead("secret")])],
    "GET /v1/health/node/": [Case(path: "secret", needs: [.nodeRead("secret")], refusal: .hidden)],
    "GET /v1/health/checks/": [Case(path: "secret", needs: instance, refusal: .hidden)],
    "GET /v1/health/state/": [Case(path: "any", needs: [.nodeRead("secret")], refusal: .hidden)],
    "GET /v1/health/service/": [Case(path: "secret", needs: instance, refusal: .hidden)],
    "GET /v1/health/connect/": [Case(path: "secret", needs: [.serviceRead("secret")])],
    "GET /v1/health/ingress/": [Case(path: "secret", needs: [.serviceRead("secret")])],
    "GET /v1/coordinate/datacenters": open,
    "GET /v1/coordinate/nodes": [Case(needs: [.nodeRead("secret")], refusal: .hidden)],
    "PUT /v1/coordinate/update": [
      Case(
        body: #"{"Node":"secret","Coord":{"Vec":[0,0,0,0,0,0,0,0],"Error":1,"Adjustment":0,"Height":0.1}}"#,
        needs: [.nodeWrite("secret")])
    ],
    "GET /v1/coordinate/node/": [Case(path: "secret", needs: [.nodeRead("secret")])],
    "OPTIONS /v1/query/": open,
    "GET /v1/status/leader": open,
    "GET /v1/status/peers": open,
    "GET /v1/agent/self": [Case(needs: [.agentRead("s1")])],
    "GET /v1/agent/version": open,
    "GET /v1/agent/host": [Case(needs: [.operatorRead])],
    "GET /v1/agent/connect/proxies": [Case(needs: [.agentRead("s1")])],
    "GET /v1/agent/connect/proxy/": [
      Case(path: "secret/snapshot", needs: [.serviceWrite("secret")], success: 404)
    ],
    "POST /v1/agent/connect/proxy/": [Case(path: "new/snapshot", body: proxy, needs: [.serviceWrite("secret")])],
    "GET /v1/agent/metrics": [Case(needs: [.agentRead("s1")])],
    "GET /v1/agent/metrics/stream": [Case(needs: [.agentRead("s1")], isStream: true)],
    "GET /v1/agent/monitor": [Case(needs: [.agentRead("s1")], isStream: true)],
    "GET /v1/agent/members": [Case(needs: [.nodeRead("s1")], refusal: .hidden)],
    "PUT /v1/agent/join/": [Case(path: "192.0.2.7", needs: [.agentWrite("s1")])],
    "PUT /v1/agent/leave": [Case(needs: [.agentWrite("s1")])],
    "PUT /v1/agent/force-leave/": [Case(path: "n", needs: [.operatorWrite])],
    "PUT /v1/agent/reload": [Case(needs: [.agentWrite("s1")])],
    "PUT /v1/agent/maintenance": [Case(path: "?enable=true", needs: [.nodeWrite("s1")])],
    "PUT /v1/agent/token/": [Case(path: "default", body: #"{"Token":"t"}"#, needs: [.agentWrite("s1")])],
    "GET /v1/agent/services": [Case(needs: [.serviceRead("secret")], refusal: .hidden)],
    "GET /v1/agent/service/": [Case(path: "secret", needs: [.serviceRead("secret")])],
    "PUT /v1/agent/service/register": [
      Case(body: #"{"Name":"new"}"#, needs: [.serviceWrite("new")]),
      Case(
        body: #"{"ID":"secret","Name":"new"}"#, needs: [.serviceWrite("new"), .serviceWrite("secret")],
        meets: [.serviceWrite("secret")]),
      Case(
        body: #"{"Name":"new","Kind":"connect-proxy","Port":1,"Proxy":{"DestinationServiceName":"secret"}}"#,
        needs: [.serviceWrite("new"), .serviceWrite("secret")], meets: [.serviceWrite("secret")]),
      Case(
        body: #"{"Name":"new","Check":{"CheckID":"service:secret","TTL":"10s"}}"#,
        needs: [.serviceWrite("new"), .serviceWrite("secret")], meets: [.serviceWrite("secret")]),
      Case(
        body: #"{"Name":"new","Check":{"CheckID":"serfHealth","TTL":"10s"}}"#,
        needs: [.serviceWrite("new"), .nodeWrite("s1")], meets: [.nodeWrite("s1")]),
    ],
    "PUT /v1/agent/service/deregister/": [Case(path: "secret", needs: [.serviceWrite("secret")])],
    "PUT /v1/agent/service/maintenance/": [Case(path: "secret?enable=true", needs: [.serviceWrite("secret")])],
    "GET /v1/agent/checks": [Case(needs: [.serviceRead("secret")], refusal: .hidden)],
    "PUT /v1/agent/check/register": [
      Case(body: #"{"Name":"new","TTL":"10s"}"#, needs: [.nodeWrite("s1")]),
      Case(
        body: #"{"ID":"service:secret","Name":"new","TTL":"10s"}"#, needs: [.nodeWrite("s1"), .serviceWrite("secret")],
        meets: [.serviceWrite("secret")]),
    ],
    "PUT /v1/agent/check/deregister/": [Case(path: "service:secret", needs: [.serviceWrite("secret")])],
    "PUT /v1/agent/check/pass/": [Case(path: "service:secret", needs: [.serviceWrite("secret")])],
    "PUT /v1/agent/check/warn/": [Case(path: "service:secret", needs: [.serviceWrite("secret")])],
    "PUT /v1/agent/check/fail/": [Case(path: "service:secret", needs: [.serviceWrite("secret")])],
    "PUT /v1/agent/check/update/": [
      Case(path: "service:secret", body: #"{"Status":"passing"}"#, needs: [.serviceWrite("secret")])
    ],
    "GET /v1/agent/health/service/id/": [Case(path: "secret", needs: [.serviceRead("secret")], success: 503)],
    "GET /v1/agent/health/service/name/": [Case(path: "secret", needs: [.serviceRead("secret")], success: 503)],
    "GET /v1/internal/ui/nodes": [Case(needs: [.nodeRead("secret")], refusal: .hidden)],
    "GET /v1/internal/ui/node/": [Case(path: "secret", needs: [.nodeRead("secret")], refusal: .hidden)],
    "PUT /v1/internal/service-virtual-ip": [
      Case(body: #"{"Service":"secret","ManualVIPs":["192.0.2.5"]}"#, needs: [.meshWrite])
    ],
    "GET /v1/internal/ui/services": [Case(needs: instance, refusal: .hidden)],
    "GET /v1/internal/ui/service-topology/": [Case(path: "secret?kind=", needs: [.serviceRead("secret")])],
    "GET /v1/internal/ui/gateway-services-nodes/": [Case(path: "secret", needs: [.serviceRead("secret")])],
    "GET /v1/internal/ui/gateway-intentions/": [Case(path: "secret", needs: [.serviceRead("secret")])],
    "GET /v1/internal/federation-states": [Case(needs: [.operatorRead])],
    "GET /v1/internal/federation-state/": [Case(path: "dc2", needs: [.operatorRead])],
    "GET /v1/internal/federation-states/mesh-gateways": [Case(needs: instance, refusal: .hidden)],
    // Never there.
    "GET /v1/internal/ui/metrics-proxy/": [Case(needs: [.serviceReadAll, .nodeReadAll], success: 404)],
    "GET /v1/internal/ui/catalog-overview": [Case(needs: [.operatorRead])],
    "GET /v1/internal/ui/problems": [Case(needs: [.nodeRead("lost")], refusal: .hidden, mark: "lost")],
    "GET /v1/internal/ui/catalog-doctor": [Case(needs: [.nodeRead("lost")], refusal: .hidden, mark: "lost")],
    "GET /v1/internal/ui/instances": [Case(needs: instance, refusal: .hidden)],
    "GET /v1/internal/ui/callers": [
      Case(needs: [.serviceRead("secret-proxy"), .nodeRead("secret")], refusal: .hidden)
    ],
    "POST /v1/internal/ui/parse/": open,
    "POST /v1/internal/ui/match-permissions": open,
    "GET /v1/internal/ui/tap/": [Case(path: "secret", needs: [.serviceWrite("secret")], success: 404)],
    "GET /v1/internal/ui/exported-services": [Case(needs: [.meshRead])],
    "GET /v1/operator/raft/configuration": [Case(needs: [.operatorRead])],
    "DELETE /v1/operator/raft/peer": [Case(path: "?id=a", needs: [.operatorWrite], success: 500)],
    "POST /v1/operator/raft/transfer-leader": [Case(path: "?id=b", needs: [.operatorWrite])],
    "GET /v1/operator/autopilot/configuration": [Case(needs: [.operatorRead])],
    "PUT /v1/operator/autopilot/configuration": [Case(body: "{}", needs: [.operatorWrite])],
    "PUT /v1/operator/upgrade/finish": [Case(needs: [.operatorWrite], isAwaited: true)],
    "PUT /v1/operator/state/compare": [Case(needs: [.operatorWrite], isAwaited: true)],
    "PUT /v1/operator/state/repair": [Case(needs: [.operatorWrite], isAwaited: true)],
    "GET /v1/operator/features": [Case(needs: [.operatorRead], success: 501)],
    "GET /v1/operator/feature/": [Case(path: "a", needs: [.operatorRead], success: 501)],
    "PUT /v1/operator/feature/": [Case(path: "a", needs: [.operatorWrite], success: 501)],
    "GET /v1/operator/autopilot/health": [Case(needs: [.operatorRead])],
    "GET /v1/operator/autopilot/state": [Case(needs: [.operatorRead])],
    "GET /v1/operator/keyring": [Case(needs: [.keyringRead])],
    "POST /v1/operator/keyring": [Case(body: #"{"Key":"a"}"#, needs: [.keyringWrite])],
    "PUT /v1/operator/keyring": [Case(body: #"{"Key":"a"}"#, needs: [.keyringWrite])],
    "DELETE /v1/operator/keyring": [Case(body: #"{"Key":"a"}"#, needs: [.keyringWrite])],
    "GET /v1/operator/diagnose": [Case(needs: [.operatorRead])],
    "GET /v1/agent/requests": [Case(needs: [.agentRead("s1")])],
    "GET /v1/operator/usage": [Case(needs: [.operatorRead])],
    "PUT /v1/operator/accept-cluster": [Case(needs: [.operatorWrite])],
    "GET /v1/operator/throttles": [Case(needs: [.operatorRead])],
    "PUT /v1/operator/throttles": [Case(body: #"{"Address": "192.0.2.1", "Rate": 1}"#, needs: [.operatorWrite])],
    "DELETE /v1/operator/throttles": [Case(path: "?address=192.0.2.1", needs: [.operatorWrite])],
    "GET /v1/operator/enrollment": [Case(needs: [.operatorRead])],
    "GET /v1/operator/enrollment/machines": [Case(needs: [.operatorRead])],
    "GET /v1/operator/join-tokens": [Case(needs: [.operatorRead])],
    // This datacenter has no enrollment, which only an authorized caller is told.
    "PUT /v1/operator/enrollment": ["enable", "rotate-ca"].map {
      Case(path: "?change=\($0)", needs: enrolling, success: 400)
    },
    "PUT /v1/operator/enrollment/expel": [Case(body: #"{"Nodes": ["secret"]}"#, needs: enrolling, success: 400)],
    "PUT /v1/operator/join-tokens": [Case(body: "{}", needs: enrolling, success: 400)],
    "DELETE /v1/operator/join-token/": [Case(path: "secret", needs: enrolling, success: 400)],
    "PUT /v1/acl/bootstrap": open,
    "GET /v1/acl/replication": open,
    // Reports the token's permissions, even if it has none.
    "POST /v1/internal/acl/authorize": open,
    // About the own token everyone may ask.
    "POST /v1/acl/explain": [
      Case(
        body: #"{"AccessorID":"\#(token)","Resource":"key","Access":"read","Segment":"a"}"#, needs: [.aclRead])
    ],
    "GET /v1/acl/dry-run": aclRead,
    "GET /v1/acl/tokens": aclRead,
    "PUT /v1/acl/token": [Case(body: #"{"Description":"new"}"#, needs: [.aclWrite])],
    // A token may always read itself.
    "GET /v1/acl/token/self": open,
    "GET /v1/acl/token/": [Case(path: token, needs: [.aclRead])],
    "PUT /v1/acl/token/": [
      Case(path: token, body: #"{"Description":"new"}"#, needs: [.aclWrite]),
      Case(path: token + "/clone", body: "{}", needs: [.aclWrite]),
    ],
    "DELETE /v1/acl/token/": [Case(path: token, needs: [.aclWrite])],
    "GET /v1/acl/token-uses": aclRead,
    "PUT /v1/acl/recording/": [Case(path: token, needs: [.aclWrite])],
    "DELETE /v1/acl/recording/": [Case(path: token, needs: [.aclWrite])],
    "GET /v1/acl/least-policy/": [Case(path: token, needs: [.aclRead], success: 404)],
    "GET /v1/connect/intentions/audit": [Case(needs: [.intentionRead("secret")], refusal: .hidden)],
    "PUT /v1/connect/intentions/audit": [Case(body: auditedCall, needs: [.intentionWrite("secret")])],
    "POST /v1/agent/connect/audit": [Case(body: "[\(auditedCall)]", needs: [.serviceWrite("secret")])],
    "GET /v1/acl/policies": aclRead,
    "PUT /v1/acl/policy": [Case(body: #"{"Name":"new"}"#, needs: [.aclWrite])],
    "GET /v1/acl/policy/name/": [Case(path: "secret", needs: [.aclRead])],
    "GET /v1/acl/policy/": [Case(path: policy, needs: [.aclRead])],
    "PUT /v1/acl/policy/": [Case(path: policy, body: #"{"Name":"new"}"#, needs: [.aclWrite])],
    "DELETE /v1/acl/policy/": [Case(path: policy, needs: [.aclWrite])],
    "GET /v1/acl/policy-history": aclRead,
    "PUT /v1/acl/policy-rollback": [Case(path: "?name=absent&to=1", needs: [.aclWrite], success: 409)],
    "GET /v1/acl/roles": aclRead,
    "PUT /v1/acl/role": [Case(body: #"{"Name":"new"}"#, needs: [.aclWrite])],
    "GET /v1/acl/role/name/": [Case(path: "secret", needs: [.aclRead])],
    "GET /v1/acl/role/": [Case(path: role, needs: [.aclRead])],
    "PUT /v1/acl/role/": [Case(path: role, body: #"{"Name":"new"}"#, needs: [.aclWrite])],
    "DELETE /v1/acl/role/": [Case(path: role, needs: [.aclWrite])],
    "GET /v1/acl/auth-methods": aclRead,
    "PUT /v1/acl/auth-method": [
      Case(
        body: authMethod.replacing("{\"Type\"", with: "{\"Name\":\"new\",\"Type\""), needs: [.aclWrite])
    ],
    "GET /v1/acl/auth-method/": [Case(path: "secret", needs: [.aclRead])],
    "PUT /v1/acl/auth-method/": [Case(path: "secret", body: authMethod, needs: [.aclWrite])],
    "DELETE /v1/acl/auth-method/": [Case(path: "secret", needs: [.aclWrite])],
    "GET /v1/acl/binding-rules": aclRead,
    "PUT /v1/acl/binding-rule": [
      Case(body: #"{"AuthMethod":"secret","BindType":"service","BindName":"a"}"#, needs: [.aclWrite])
    ],
    "GET /v1/acl/binding-rule/": [Case(path: rule, needs: [.aclRead])],
    "PUT /v1/acl/binding-rule/": [
      Case(path: rule, body: #"{"BindType":"node","BindName":"a"}"#, needs: [.aclWrite])
    ],
    "DELETE /v1/acl/binding-rule/": [Case(path: rule, needs: [.aclWrite])],
    // Login precedes having a token, and logout deletes only the caller's.
    "POST /v1/acl/login": open,
    "POST /v1/acl/logout": open,
    "POST /v1/acl/oidc/auth-url": open,
    "POST /v1/acl/oidc/callback": open,
    "GET /v1/acl/templated-policies": aclRead,
    "GET /v1/acl/templated-policy/name/": [Case(path: "builtin/dns", needs: [.aclRead])],
    "POST /v1/acl/templated-policy/preview/": [Case(path: "builtin/dns", body: "{}", needs: [.aclRead])],
  ]

  private struct Selective: Authorizer {
    let accessorID = "accessor"
    let isAllowed: @Sendable (Permission) -> Bool
    func allows(_ permission: Permission) -> Bool { isAllowed(permission) }
  }

  struct Tokens: AuthorizerResolver {
    let needs: [Permission]
    var meets: [Permission] = []

    func authorizer(for token: String) throws(AccessControlError) -> any Authorizer {
      switch token {
      case "nothing": Selective { _ in false }
      case "others": Selective { [needs] in !needs.contains($0) }
      case "own": Selective { [needs, meets] in needs.contains($0) && !meets.contains($0) }
      case "exact": Selective { [needs] in needs.contains($0) }
      case RoutePermissionTests.secret: Selective { _ in false }
      default: throw .notFound
      }
    }
  }

  private func client(_ item: Case) throws -> Client {
    try client(Tokens(needs: item.needs, meets: item.meets), hasNamespaces: item.hasNamespaces)
  }

  func client(_ tokens: any AuthorizerResolver, hasNamespaces: Bool = false) throws -> Client {
    let client = try Client(resolver: tokens) { ($0.aclEnabled, $0.hasTenancy) = (true, hasNamespaces) }
    let backend = client.backend
    if hasNamespaces {
      backend.apply(Command(NamespaceCommand(.set, Namespace(name: "secret"))))
      var partition = Partition(name: "secret")
      partition.gossipKey = .randomKey()
      backend.apply(Command(PartitionCommand(.set, partition)))
    }
    var request = RegisterRequest()
    (request.id, request.node, request.address) = (Self.node, "other", "192.0.2.2")
    backend.apply(.register(request))
    request.id = ""
    request.node = "secret"
    request.address = "192.0.2.1"
    for name in ["secret", "secret-proxy", "own"] {
      var service = NodeService()
      service.id = name
      service.service = name
      if name == "secret-proxy" {
        service.kind = ServiceKind.connectProxy
        service.proxy.value.destinationServiceName = "secret"
      }
      request.service = service
      backend.apply(.register(request))
    }
    request.service = nil
    request.checks = ["", "secret"].map { service in
      var check = HealthCheck()
      (check.node, check.checkID, check.status) = ("secret", "check-\(service)", "passing")
      (check.serviceID, check.serviceName) = (service, service)
      return check
    }
    backend.apply(.register(request))
    var entry = KVEntry()
    entry.key = "secret"
    backend.apply(.kvs(KVSRequest(op: .set, entry: entry)))
    var lost = RegisterRequest()
    lost.node = "lost"
    lost.address = "192.0.2.3"
    lost.checks = [HealthCheck()]
    lost.checks[0].node = lost.node
    lost.checks[0].checkID = "serfHealth"
    backend.apply(.register(lost))
    var session = SessionRequest()
    session.op = "create"
    (session.session.id, session.session.node) = (Self.session, "secret")
    backend.apply(.session(session))
    var query = PreparedQuery()
    (query.id, query.name, query.service.service) = (Self.query, "secret", "secret")
    backend.apply(.preparedQuery(PreparedQueryRequest(op: .create, query: query)))
    var coordinate = NodeCoordinate()
    coordinate.node = "secret"
    coordinate.coord = Coordinate()
    backend.apply(.coordinates([coordinate]))
    prepareMesh(backend)
    try prepareAccessControl(backend)
    var event = UserEvent()
    event.name = "secret"
    _ = try client.local.events.fire(event)
    var definition = ServiceDefinition()
    definition.name = "secret"
    var check = CheckType()
    check.ttl = .seconds(10)
    definition.check = Boxed(check)
    client.local.register(
      try client.local.registration(definition), token: "", replacesChecks: false, on: client.loop
    ) { _ in }
    backend.archive.withLock { $0 = [[1, 2, 3]] }
    return client
  }

  private func prepareMesh(_ backend: MemoryBackend) {
    backend.apply(.configEntry(ConfigEntryRequest(.upsert, ConfigEntry(ServiceDefaults(name: "secret")))))
    var intentions = ServiceIntentions(name: "secret")
    var source = SourceIntention()
    (source.name, source.action, source.type, source.precedence) = ("any", Intention.allow, "consul", 9)
    source.legacyID = Self.intention
    source.auditsDenial = true
    var observations = ObservationDraft(backend.store.current)
    let call = AuditedCall(from: ServiceName("any"), to: ServiceName("secret"))
    observations[AuditedCall.self, call.key] = call
    if let command = observations.command { backend.apply(command) }
    intentions.sources = [source]
    backend.apply(.configEntry(ConfigEntryRequest(.upsert, ConfigEntry(intentions))))
    var (node, gateway, instance) = (Node(), NodeService(), CheckServiceNode())
    (node.node, gateway.id, gateway.service) = ("secret", "secret", "secret")
    (instance.node, instance.service) = (Row(node), Row(gateway))
    var state = FederationState()
    (state.datacenter, state.meshGateways) = ("dc2", [instance])
    backend.apply(.federationState(FederationStateRequest(.upsert, state)))
  }

  private func prepareAccessControl(_ backend: MemoryBackend) throws {
    var policy = ACLPolicy()
    (policy.id, policy.name) = (Self.policy, "secret")
    backend.apply(.accessControl(.setPolicies(ACLPolicyBatchSetRequest([policy]))))
    var role = ACLRole()
    (role.id, role.name) = (Self.role, "secret")
    backend.apply(.accessControl(.setRoles(ACLRoleBatchSetRequest([role]))))
    var token = ACLToken()
    (token.accessorID, token.secretID) = (Self.token, Secret(Self.secret))
    token.description = "secret"
    var request = ACLTokenBatchSetRequest()
    request.tokens = [token]
    backend.apply(.accessControl(.setTokens(request)))
    var method = ACLAuthMethod()
    (method.name, method.type) = ("secret", "aws-iam")
    method.config["BoundIAMPrincipalARNs"] = ["arn:aws:iam::123456789012:role/a"]
    backend.apply(.accessControl(.setAuthMethods(ACLAuthMethodBatchSetRequest([method]))))
    var rule = ACLBindingRule()
    (rule.id, rule.authMethod, rule.bindType, rule.bindName) = (Self.rule, "secret", "service", "a")
    backend.apply(.accessControl(.setBindingRules(ACLBindingRuleBatchSetRequest([rule]))))
  }

  @Test func everyRouteIsInTheTable() {
    let routes = Endpoints.all.flatMap { endpoint in endpoint.routes.map { "\($0.method.name) \(endpoint.path)" } }
    #expect(Set(routes).subtracting(Self.table.keys) == [])
    #expect(Set(Self.table.keys).subtracting(routes) == [])
  }

  @Test func everyRouteThatChangesSomethingSaysWhoseRecordsItMayMeet() {
    for (route, cases) in Self.table where !route.hasPrefix("GET") && !route.hasPrefix("OPTIONS") {
      // Access control belongs to those who may change all of it.
      if cases.isEmpty || cases.allSatisfy({ $0.needs == [.aclWrite] || $0.needs == [.aclRead] }) { continue }
      let isListed = Self.changesOnlyWhatItNames.contains(route)
      #expect(isListed != cases.contains { !$0.meets.isEmpty }, "\(route)")
    }
  }

  @Test func noTokenButTheRightOneGetsThrough() throws {
    for (route, cases) in Self.table {
      for item in cases {
        let tokens = ["nothing", "others", "unknown"] + (item.meets.isEmpty ? [] : ["own"])
        for token in tokens { try expectRefusal(route, item, token) }
        try expectSuccess(route, item)
      }
    }
  }

  func response(_ client: Client, _ route: String, _ item: Case, _ token: String) throws -> Response? {
    try client.begin(route + item.path, ["X-Consul-Token": token], body: item.body)
    if !item.isStream { return try client.response() }
    let text = try client.read()
    var response = Response()
    response.status = Int(text.split(separator: " ").dropFirst().first ?? "") ?? 0
    return response
  }

  private func expectRefusal(_ route: String, _ item: Case, _ token: String) throws {
    let client = try client(item)
    let before = client.backend.store.current.appliedIndex
    let response = try #require(try response(client, route, item, token), "\(route)\(item.path)")
    let what: Comment = "\(route)\(item.path) with the token for \(token): \(response.status) \(response.body)"
    #expect(client.backend.store.current.appliedIndex == before, what)
    #expect(client.control.calls.isEmpty, what)
    if token == "unknown" {
      #expect([403, 404].contains(response.status), what)
      return
    }
    switch item.refusal {
    case .status(let status): #expect(response.status == status, what)
    case .hidden:
      #expect([200, 404].contains(response.status) && !response.body.contains(item.mark ?? "\"secret\""), what)
    case .withoutNodes: #expect(response.status == 200 && response.body.contains("\"Nodes\":[]"), what)
    }
  }

  private func expectSuccess(_ route: String, _ item: Case) throws {
    let client = try client(item)
    let answer = try response(client, route, item, "exact")
    if item.isAwaited { return #expect(answer == nil || answer?.status == 500, "\(route)\(item.path)") }
    let response = try #require(answer, "\(route)\(item.path)")
    let what: Comment = "\(route)\(item.path): \(response.status) \(response.body)"
    #expect(response.status == item.success, what)
    if case .hidden = item.refusal {
      #expect(response.body.contains(item.mark ?? "\"secret") || response.body.contains("\"s1\""), what)
    }
  }
}
