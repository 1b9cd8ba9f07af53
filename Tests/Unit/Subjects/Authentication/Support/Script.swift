import Model
import ProconsulOutbound

@testable import ProconsulAuthentication

/// Answers requests from a table and records them.
struct Script {
  var answers: [(method: OutboundRequest.Method, url: String, response: Result<OutboundResponse, OutboundFailure>)] = []

  mutating func answer(_ method: OutboundRequest.Method, _ url: String, _ json: String, status: Int = 200) {
    answers.append((method, url, .success(OutboundResponse(status: status, body: Array(json.utf8)))))
  }

  /// Runs a computation.
  ///
  /// - Returns: its result, and the requests it made.
  func run<Value, Failure>(_ progress: RequestFlow<Value, Failure>) -> (Result<Value, Failure>, [OutboundRequest]) {
    var progress = progress
    var asked: [OutboundRequest] = []
    while true {
      switch progress {
      case .done(let value): return (.success(value), asked)
      case .failed(let error): return (.failure(error), asked)
      case .ask(let request, let resume):
        asked.append(request)
        let known = answers.first { $0.method == request.method && request.url == $0.url }
        progress = resume(known?.response ?? .failure(OutboundFailure("connection refused")))
      }
    }
  }
}

func settings(_ members: (key: String, value: Dynamic)...) -> DynamicMap { DynamicMap(DynamicObject(members)) }
