import Model
import NIOCore
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes

/// `/v1/snapshot`: saving and restoring the state.
extension Endpoints {
  /// A snapshot contains every token, so saving or restoring one grants full access.
  private static let management = Route.Authorization.requires { _, _ in .aclWrite }

  static let snapshots: [Endpoint] = [
    Endpoint(
      "/v1/snapshot", [],
      Route(
        .get, management, in: .datacenter, Snapshots.save,
        doc: .init("Downloads a snapshot of the servers' state.", needs: "acl:write")),
      Route(
        .put, management, in: .datacenter, bodyLimit: .snapshot, Snapshots.restore,
        doc: .init("Replaces the servers' state with the snapshot in the body.", needs: "acl:write")))
  ]
}

enum Snapshots {
  static func save(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var options = QueryOptions(in: .default)
    options.datacenter = request.datacenter
    options.token = exchange.token
    if request.query.has("stale") { options.consistency = .stale }
    let read = options
    api.backend.saveSnapshot(read, on: exchange.loop) { result in
      switch result {
      case .failure(let error): exchange.fail(HTTPError(error))
      case .success(let answer):
        let head = ResponseHead(.ok, .other("application/x-gzip"), meta: exchange.meta(answer, read))
        send(answer.value, head, exchange)
      }
    }
  }

  /// Reads the first chunk before sending the headers, so that a failure can still be reported as an error status.
  private static func send(_ archive: any SnapshotArchiveStream, _ head: ResponseHead, _ exchange: Exchange) {
    archive.next(on: exchange.loop) { result in
      switch result {
      case .failure(let error): exchange.fail(HTTPError(error))
      case .success(let first):
        exchange.beginStream(head, .document)
        sendRest(archive, first, exchange)
      }
    }
  }

  private static func sendRest(_ archive: any SnapshotArchiveStream, _ bytes: [UInt8]?, _ exchange: Exchange) {
    guard exchange.isOpen else { return }
    guard let bytes else { return exchange.endStream() }
    exchange.streamPart(ByteBuffer(bytes: bytes)).whenSuccess {
      archive.next(on: exchange.loop) { result in
        switch result {
        case .failure: exchange.abortStream()
        case .success(let next): sendRest(archive, next, exchange)
        }
      }
    }
  }

  static func restore(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    api.backend.restoreSnapshot(
      request.spooled ?? SpoolFile([]), datacenter: request.datacenter, token: exchange.token, on: exchange.loop
    ) { result in
      switch result {
      case .failure(let error): exchange.fail(HTTPError(error))
      case .success: exchange.empty(ResponseHead(.ok, .other("application/octet-stream")))
      }
    }
  }
}
