import Basics
import Model
import ProconsulGRPC
import ProconsulMeshRules
import ProconsulProxySpec

/// `envoy.service.accesslog.v3.StreamAccessLogsMessage`
struct AccessLogMessage: ProtobufMessage {
  struct Identifier: ProtobufMessage {
    var logName = ""

    static let layout = ProtobufLayout<Identifier> { $0.field(2, \.logName) }
  }

  struct HTTPEntries: ProtobufMessage {
    var entries: [HTTPEntry] = []

    static let layout = ProtobufLayout<HTTPEntries> { $0.field(1, \.entries) }
  }

  struct TCPEntries: ProtobufMessage {
    var entries: [TCPEntry] = []

    static let layout = ProtobufLayout<TCPEntries> { $0.field(1, \.entries) }
  }

  var identifier: Identifier?
  var httpLogs: HTTPEntries?
  var tcpLogs: TCPEntries?

  func calls(to destination: AuditedDestination, at now: Timestamp) -> [AuditedCall] {
    let requests = (httpLogs?.entries ?? []).compactMap { entry in
      // The header is logged only behind a mesh gateway.
      let forwarded = entry.request?.headers[ForwardedClientCert.header].flatMap {
        ForwardedClientCert.uris(in: $0).first
      }
      let request = entry.request.map { (method: $0.methodName, target: $0.path) }
      return entry.common?.call(to: destination, request: request, forwarded: forwarded, at: now)
    }
    return requests
      + (tcpLogs?.entries ?? []).compactMap { $0.common?.call(to: destination, request: nil, forwarded: nil, at: now) }
  }

  static let layout = ProtobufLayout<AccessLogMessage> {
    $0.field(1, \.identifier)
    $0.field(2, \.httpLogs)
    $0.field(3, \.tcpLogs)
  }
}

extension AccessLogMessage {
  /// `envoy.data.accesslog.v3.HTTPAccessLogEntry`
  struct HTTPEntry: ProtobufMessage {
    struct Request: ProtobufMessage {
      /// `envoy.config.core.v3.RequestMethod`
      private static let methods = ["", "GET", "HEAD", "POST", "PUT", "DELETE", "CONNECT", "OPTIONS", "TRACE", "PATCH"]

      var method = 0
      var path = ""
      var headers = StringMap()

      var methodName: String { Self.methods.indices.contains(method) ? Self.methods[method] : "" }

      static let layout = ProtobufLayout<Request> {
        $0.field(1, \.method)
        $0.field(5, \.path)
        $0.field(13, \.headers)
      }
    }

    var common: CommonProperties?
    var request: Request?

    static let layout = ProtobufLayout<HTTPEntry> {
      $0.field(1, \.common)
      $0.field(3, \.request)
    }
  }

  /// `envoy.data.accesslog.v3.TCPAccessLogEntry`
  struct TCPEntry: ProtobufMessage {
    var common: CommonProperties?

    static let layout = ProtobufLayout<TCPEntry> { $0.field(1, \.common) }
  }

  /// `envoy.data.accesslog.v3.AccessLogCommon`
  struct CommonProperties: ProtobufMessage {
    struct TLS: ProtobufMessage {
      var peer: Certificate?

      static let layout = ProtobufLayout<TLS> { $0.field(5, \.peer) }
    }

    struct Certificate: ProtobufMessage {
      var names: [AlternativeName] = []

      static let layout = ProtobufLayout<Certificate> { $0.field(1, \.names) }
    }

    struct AlternativeName: ProtobufMessage {
      var uri = ""

      static let layout = ProtobufLayout<AlternativeName> { $0.field(1, \.uri) }
    }

    /// The access log types `TcpPeriodic` and `DownstreamPeriodic`.
    private static let periodicTypes = [2, 5]

    var tls: TLS?
    var type = 0

    func call(
      to destination: AuditedDestination, request: (method: String, target: String)?, forwarded: String?,
      at now: Timestamp
    ) -> AuditedCall? {
      // The header identifies the caller only if the certificate does not belong to a service.
      let uris = [tls?.peer?.names.first { !$0.uri.isEmpty }?.uri, forwarded]
      return uris.lazy.compactMap { uri in
        uri.flatMap { destination.call(from: $0, request: request, isNew: !Self.periodicTypes.contains(type), at: now) }
      }.first
    }

    static let layout = ProtobufLayout<CommonProperties> {
      $0.field(4, \.tls)
      $0.field(33, \.type)
    }
  }
}
