package import Model
package import ProconsulKernel
import ProconsulStore

/// Why a prepared query was not executed.
package enum PreparedQueryError: Error, Equatable, CustomStringConvertible {
  case notFound
  /// The template cannot be rendered for this name.
  case template(String)

  package var description: String {
    switch self {
    case .notFound: MatchedPhrase.queryNotFound
    case .template(let reason): reason
    }
  }

  static func resolve(
    _ idOrName: String, _ agent: QuerySource, in state: StateSnapshot
  ) -> Result<PreparedQuery, PreparedQueryError> {
    do throws(StateError) {
      let query = try state.resolvePreparedQuery(idOrName, segment: agent.segment)
      return query.map { .success($0) } ?? .failure(.notFound)
    } catch {
      return .failure(.template(error.description))
    }
  }

  /// Recognizes the error in another server's response; nil for other errors.
  init?(remote error: ErrorChain) {
    guard error.has(PreparedQueryError.notFound.description) else { return nil }
    self = .notFound
  }
}

/// Over RPC, a failed lookup is sent as an error.
extension ReadQuery where Response: SingleValueReply, Reply == Result<Response.Value, PreparedQueryError> {
  package static func response(_ reply: Reply) throws(ServerError) -> Response {
    switch reply {
    case .success(let value): return Response(value)
    case .failure(let error): throw .invalid(error.description)
    }
  }

  package static func reply(_ response: Response) -> Reply { .success(response.value) }
  package static func reply(error: ErrorChain) -> Reply? { PreparedQueryError(remote: error).map { .failure($0) } }
}
