import Model
import NIOCore
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulRPCFraming
import ProconsulServer
import ProconsulTelemetry

/// Observes one received call for tracing, the audit log and the method's metric.
struct CallObserver: Sendable {
  /// What all requests with a token have in common.
  struct Credentials: Record {
    var token = ""

    static let schema = Schema<Credentials>("Credentials") { $0.field("Token", \.token) }
  }

  let span: OpenSpan?
  private let audited: AuditedRequest?
  private let labels: [MetricLabel]?
  private let start = MetricClock.now

  /// Returns nil if no observation of calls is enabled.
  ///
  /// - Parameter method: the method name without its namespace, which only the audit log records.
  init?(_ header: RPCRequestHeader, _ method: String, _ body: ByteBuffer, from peer: String, _ methods: RPCMethods) {
    let isMeasured = MetricsRegistry.shared.recordsCalls
    guard isMeasured || methods.settings.audit != nil || !header.traceParent.isEmpty, methods.has(method) else {
      return nil
    }
    let server = methods.backend.server
    span = Tracer.shared.serving(method, beginsTrace: false) {
      "\($0)" == "traceparent" ? header.traceParent : nil
    }
    labels =
      isMeasured
      ? [
        MetricLabel("method", method), MetricLabel("rpc_type", "net/rpc"),
        MetricLabel("leader", String(server?.isLeader == true)),
      ] : nil
    // Agents ping servers, report coordinates and ask about recordings constantly.
    let isRoutine = method.hasPrefix("Status.") || method == CoordinateUpdate.method || method == "ACL.RecordingCheck"
    audited = (isRoutine ? nil : methods.settings.audit).map { log in
      var event = AuditEvent(.rpc, header.method, from: peer)
      event.body = Array(body.readableBytesView)
      let isConfigEntry = [ConfigEntryApply.method, ConfigEntryDelete.method].contains(method)
      // Requests with a config entry have their own encoding.
      guard isConfigEntry, let request = try? ConfigEntryApply.Request(decoding: body) else {
        let token = (try? Credentials(decoding: body))?.token
        return AuditedRequest(event, token: token ?? "", token == nil ? nil : server?.access, to: log)
      }
      let subject: Dynamic = ["Kind": .string(request.entry.kind.rawValue), "Name": .string(request.entry.name)]
      event.body = Array(ByteBuffer.messagePack(subject).readableBytesView)
      return AuditedRequest(event, token: request.token, server?.access, to: log)
    }
  }

  /// - Parameter failure: nil for success.
  func ended(_ failure: RPCFailure?) {
    let error = failure?.text
    span?.end(error: error)
    if let labels {
      MetricsRegistry.shared.sample("rpc.server.call", labels + [MetricLabel("errored", String(error != nil))]).record(
        since: start)
    }
    audited?.ended(
      failure.map { $0.meaning.isRefusal ? .denied : .failed } ?? .allowed,
      answer: Array((error ?? "").utf8))
  }
}
