import Basics
import Model
import NIOCore
import NIOSSL
import ProconsulMeshRules
import ProconsulProxySpec
import SwiftASN1

/// Asks a `GrpcService`, with the method `Check` of `envoy.service.auth.v3.Authorization`. The field numbers are those of its
/// `CheckRequest` and `AttributeContext`.
struct GRPCCheck: AuthorizationCheck {
  private let authority: String
  private let metadata: HeaderMutations
  private let includesCertificate: Bool
  private let sendsBodyAsBytes: Bool

  init(_ settings: ExternalAuthorization, onProblem: (String) -> Void) {
    let named = settings.service["Authority"]
    authority = named.isEmpty ? settings.ownCluster?.service ?? settings.cluster : named
    metadata = settings.service.headers("InitialMetadata", onProblem: onProblem)
    includesCertificate = settings.config.isOn("IncludePeerCertificate")
    sendsBodyAsBytes = settings.body?.isSentAsBytes == true
  }

  func request(for question: AuthorizationQuestion, worker: Worker) -> (head: Head, body: ByteBuffer) {
    let head = Head("POST", "/envoy.service.auth.v3.Authorization/Check", authority: authority)
    head.headers.add("content-type", "application/grpc")
    head.acceptsTrailers = true
    metadata.apply(to: head, of: question.info, on: worker)
    var writer = ProtobufWriter()
    writer.message(1) { writeAttributes(of: question, worker: worker, to: &$0) }
    var body = ByteBuffer()
    // The prefix of a gRPC message: not compressed, and its length.
    body.writeMultipleIntegers(UInt8(0), UInt32(clamping: writer.bytes.count))
    body.writeBytes(writer.bytes)
    return (head, body)
  }

  func verdict(in response: ServiceCall.Response) -> AuthorizationVerdict {
    guard response.head.status == 200 else { return .failed(reason: "status \(response.head.status)") }
    let status = response.trailers["grpc-status"] ?? response.head.headers["grpc-status"]
    guard status == "0" else { return .failed(reason: "gRPC status \(status ?? "missing")") }
    var body = response.body
    guard let (isCompressed, length) = body.readMultipleIntegers(as: (UInt8, UInt32).self), isCompressed == 0,
      body.readableBytes == Int(length),
      let answer = try? body.withUnsafeReadableBytes({ try CheckResponse(ProtobufReader($0)) })
    else { return .failed(reason: "the response is not a CheckResponse") }
    return answer.verdict
  }

  private func writeAttributes(of question: AuthorizationQuestion, worker: Worker, to writer: inout ProtobufWriter) {
    let connection = question.info.connection
    writer.message(1) { source in
      Self.writeAddress(connection.remoteAddress, to: &source)
      if let peer = connection.peer { source.string(4, peer.uri) }
      if includesCertificate, let der = try? connection.peerCertificate?.toDERBytes() {
        let pem = PEMDocument(type: "CERTIFICATE", derBytes: der).pemString + "\n"
        source.string(5, PercentEncoding.encode(pem.utf8))
      }
    }
    writer.message(2) { destination in
      let original = connection.originalDestination.flatMap {
        try? SocketAddress(ipAddress: "\($0.address)", port: $0.port)
      }
      Self.writeAddress(original ?? connection.localAddress, to: &destination)
      if connection.peer != nil { destination.string(4, worker.configuration.identity) }
    }
    guard let request = question.info.request else { return }
    writer.message(4) { attributes in
      let start = max(worker.environment.wallClock() - (worker.loop.now - question.info.start).nanoseconds, 0)
      attributes.message(1) { time in
        time.varint(1, UInt64(start / 1_000_000_000))
        time.varint(2, UInt64(start % 1_000_000_000))
      }
      attributes.message(2) { write(request, of: question, id: worker.random.next(), to: &$0) }
    }
    let forwarded = connection.isFromMeshGateway ? request.headers[ForwardedHeadersFilter.callerHeader] : nil
    if let caller = forwarded.flatMap(PeerIdentity.init(forwardedIn:)) ?? connection.peer {
      writer.message(11) { Self.writeMetadata(of: caller, to: &$0) }
    }
  }

  private static func writeAddress(_ address: SocketAddress?, to peer: inout ProtobufWriter) {
    guard let address else { return }
    peer.message(1) { writer in
      guard let ip = address.ipAddress.flatMap({ IPAddress($0) }) else {
        return writer.message(2) { $0.string(1, address.pathname ?? "") }
      }
      writer.message(1) { socket in
        socket.string(2, ip.description)
        socket.varint(3, UInt64(address.port ?? 0))
      }
    }
  }

  private func write(_ request: Head, of question: AuthorizationQuestion, id: UInt64, to writer: inout ProtobufWriter) {
    let scheme = request.headers["x-forwarded-proto"] == "https" ? "https" : "http"
    var headers = [
      ":authority": request.authority, ":method": request.method, ":path": request.target, ":scheme": scheme,
    ]
    for (name, value) in request.headers.fields { headers[name] = headers[name].map { $0 + "," + value } ?? value }
    for name in ["content-length", "upgrade"] { headers[name] = request.value(name) }
    headers[AuthorizationFilter.partialBodyHeader] = question.body.map { String($0.isPartial) }
    writer.string(1, String(id))
    writer.string(2, request.method)
    for (name, value) in headers {
      writer.message(3) { entry in
        entry.string(1, name)
        entry.string(2, value)
      }
    }
    writer.string(4, request.target)
    writer.string(5, request.authority)
    writer.string(6, scheme)
    writer.varint(9, UInt64(request.contentLength ?? question.info.bytesReceived))
    writer.string(10, question.info.isHTTP2 ? "HTTP/2" : "HTTP/1.1")
    guard let body = question.body?.bytes else { return }
    // A string that is not UTF-8 would make the service fail, which may let the request pass.
    if sendsBodyAsBytes { writer.encoded(12, body.readableBytesView) } else { writer.string(11, String(buffer: body)) }
  }

  /// The namespace `consul`, as a `google.protobuf.Struct` of strings.
  private static func writeMetadata(of caller: PeerIdentity, to writer: inout ProtobufWriter) {
    guard let identity = SPIFFEIdentity(uri: caller.uri),
      case .service(let namespace, let datacenter, let service) = identity.kind
    else { return }
    var parts: [(key: String, value: String)] = [
      ("trust-domain", caller.trustDomain), ("namespace", namespace), ("datacenter", datacenter), ("service", service),
    ]
    // As in the SPIFFE ID, the default partition is left out.
    if identity.partition != Scope.defaultName { parts.append(("partition", identity.partition)) }
    writer.message(1) { entry in
      entry.string(1, "consul")
      entry.message(2) { members in
        for (name, value) in parts {
          members.message(1) { member in
            member.string(1, name)
            member.message(2) { $0.string(3, value) }
          }
        }
      }
    }
  }

}
