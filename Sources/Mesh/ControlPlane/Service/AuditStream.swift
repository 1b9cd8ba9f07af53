import Basics
import Model
import NIOCore
import ProconsulAuthorization
import ProconsulGRPC
import ProconsulMeshRules
import ProconsulProxySpec

/// The access log stream on which an Envoy reports the calls that a denial in audit mode would block.
final class AuditStream: GRPCCallHandler {
  static let path = "/envoy.service.accesslog.v3.AccessLogService/StreamAccessLogs"

  private let call: GRPCServerCall
  private let journal: AuditJournal
  private var access: ProxyAccess
  /// The destination, taken from the first message of the stream.
  private var destination: AuditedDestination?

  init(_ call: GRPCServerCall, _ access: ProxyAccess, journal: AuditJournal) {
    self.call = call
    self.access = access
    self.journal = journal
  }

  func received(_ bytes: ByteBuffer) {
    guard let message = try? AccessLogMessage(protobuf: Array(bytes.readableBytesView)),
      let destination = destination ?? message.identifier.flatMap({ try? AuditedDestination(json: $0.logName.utf8) })
    else {
      return call.finish(
        GRPCStatus(.invalidArgument, "this service takes only the access logs that the agent has configured"))
    }
    self.destination = destination
    access.scope = destination.service.scope
    let calls = message.calls(to: destination, at: WallClock.now())
    access.check(.serviceWrite(destination.service.name), on: call.loop) {
      [call, journal, token = access.token] refusal in
      if let refusal { return call.finish(refusal) }
      for audited in calls { journal.note(audited, token: token) }
    }
  }

  func receivedEnd() { call.finish(.ok) }
}
