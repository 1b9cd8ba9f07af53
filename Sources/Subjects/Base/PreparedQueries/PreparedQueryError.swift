import Model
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
}

/// Over RPC, a failed lookup is sent as an error.
extension ReadQuery where Response: SingleValueReply, Reply == Result<Response.Value, PreparedQueryError> {
  package static func response(_ reply: Reply) throws(ServerError) -> Response {
    switch reply {
    case .success(let value): return Response(value)
    case .failure(.notFound): throw .objectNotFound(MatchedPhrase.queryNotFound)
    case .failure(.template(let reason)): throw .invalid(reason)
    }
  }

  package static func reply(_ response: Response) -> Reply { .success(response.value) }
  package static var replyIfNotFound: Reply? { .failure(.notFound) }
}
