import Model
import ProconsulMeshRules

@testable import ProconsulControlPlane
@testable import ProconsulProxySpec

/// The access log in which Envoy reports audited calls: the servers take what the agent makes of it, and can read it back.
struct AccessLogTarget: FuzzTarget {
  let name = "access-log"
  let tokens = ["spiffe://", ".consul", "/ap/", "/ns/", "/dc/", "/svc/", "*", "%2F", "URI=", ";", "?", "#"]

  private static let caller = "spiffe://11111111-2222-3333-4444-555555555555.consul/ns/default/dc/dc1/svc/web"

  var corpus: [[UInt8]] {
    let certificate = AccessLogMessage.CommonProperties.Certificate(names: [.init(uri: Self.caller)])
    let common = AccessLogMessage.CommonProperties(tls: .init(peer: certificate))
    var forwarded = AccessLogMessage.HTTPEntry.Request(method: 3, path: "/orders?id=1")
    forwarded.headers[ForwardedClientCert.header] = "By=spiffe://gateway;URI=\(Self.caller)"
    let requests: [AccessLogMessage.HTTPEntry] = [
      .init(common: common, request: .init(method: 1, path: "/")), .init(common: .init(), request: forwarded),
    ]
    return [
      AccessLogMessage(identifier: .init(logName: "{}"), httpLogs: .init(entries: requests)).protobuf(),
      AccessLogMessage(tcpLogs: .init(entries: [.init(common: common)])).protobuf(),
    ]
  }

  func take(_ input: [UInt8]) throws(BrokenPromise) -> Outcome {
    let message: AccessLogMessage
    do {
      message = try AccessLogMessage(protobuf: input)
    } catch {
      return .refused(by: error)
    }
    var destination =
      message.identifier.flatMap { try? AuditedDestination(json: $0.logName.utf8) } ?? AuditedDestination()
    destination.service = ServiceName("api", in: .default)
    destination.hasPermissions = true
    var calls = AuditedCalls()
    for call in message.calls(to: destination, at: Timestamp(unixSeconds: 1_800_000_000)) { calls.add(call) }
    for call in calls.all {
      guard call.isValid else { throw BrokenPromise(what: "the servers would refuse the report of a call") }
      guard (try? AuditedCall(messagePack: call.messagePack)) == call else {
        throw BrokenPromise(what: "a call changes on its way to the servers")
      }
    }
    return .accepted("\(calls.all.count) calls")
  }
}
