import Basics
import Model
import NIOCore
import ProconsulHTTPServer

/// Serves `POST /mutate` and `POST /gateway`, and `GET /ready` for the kubelet.
struct WebhookHandler: RequestHandler {
  /// The API server accepts objects of 3 MiB, and a review can hold two.
  private static let bodyMax = 7 << 20

  let admission: Admission

  func receive(_ request: IncomingRequest, _ response: ResponseWriter) -> NextStep {
    guard request.method == .post, ["/mutate", "/gateway"].contains(request.path) else {
      response.send(request.path == "/ready" ? .ok : .notFound, text: "")
      return .respond
    }
    let isGateway = request.path == "/gateway"
    return .readBody(limit: Self.bodyMax) { body in
      guard case .success(let bytes) = body else { return response.send(.contentTooLarge, text: "") }
      let send = response.loop.hopping { (answer: String?) in
        guard let answer else { return response.send(.badRequest, text: "the body is not JSON\n") }
        response.send(.ok, sharing: ByteBuffer(string: answer)) { $0.write("Content-Type", "application/json") }
      }
      Task { [admission] in
        guard let review = try? Dynamic(json: Array(bytes.readableBytesView)) else { return send(nil) }
        send(await admission.answer(review, isGateway: isGateway).json)
      }
    }
  }
}
