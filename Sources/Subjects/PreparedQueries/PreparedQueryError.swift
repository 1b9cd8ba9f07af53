import Model
import ProconsulKernel
import ProconsulStore

/// Why a query was not carried out.
package enum PreparedQueryError: Error, Equatable, CustomStringConvertible {
  case notFound
  /// A template makes no query of this name.
  case template(String)

  package var description: String {
    switch self {
    case .notFound: "Query not found"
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

  /// The error that another server told of; nil for others.
  init?(remote text: String) {
    guard text.hasSuffix(PreparedQueryError.notFound.description) else { return nil }
    self = .notFound
  }
}

/// Why there is no answer travels as an error.
extension ReadQuery where Response: SingleValueReply, Reply == Result<Response.Value, PreparedQueryError> {
  package static func response(_ reply: Reply) throws(ServerError) -> Response {
    switch reply {
    case .success(let value): return Response(value)
    case .failure(let error): throw .invalid(error.description)
    }
  }

  package static func reply(_ response: Response) -> Reply { .success(response.value) }
  package static func reply(error: String) -> Reply? { PreparedQueryError(remote: error).map { .failure($0) } }
}
