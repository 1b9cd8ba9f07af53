import Model
package import ProconsulStore

extension Tables {
  var preparedQueries: Table<PreparedQueryEntry> {
    _read { yield self[Schemas.preparedQueries] }
    _modify { yield &self[Schemas.preparedQueries] }
  }
}

extension Schemas {
  enum PreparedQueryIndex {
    /// Only queries with a name, including templates.
    static let name = 0
    /// Only templates, by the name prefix that they match.
    static let template = 1
    static let session = 2
  }
  static let preparedQueries = TableKey<PreparedQueryEntry>(
    primary: { .of($0.id) },
    indexes: [
      .init { $0.row.value.name.isEmpty ? [] : [.of($0.row.value.name)] },
      .init { $0.template == nil ? [] : [.of($0.row.value.name)] },
      .init { $0.row.value.session.isEmpty ? [] : [.of($0.row.value.session, $0.id)] },
    ])
}

extension IndexName {
  static let preparedQueries = "prepared-queries"
}

extension WatchPoint {
  package static var preparedQueries: Self { .part(queriesTopic) }
  /// The id must be folded (lower case).
  package static func preparedQuery(_ id: String) -> Self { .part(queryTopic, name: id) }

  private static let queriesTopic = WatchTopic { old, new, _, _ in
    old.preparedQueries.rows.differs(from: new.preparedQueries.rows)
  }
  private static let queryTopic = WatchTopic { old, new, id, _ in
    old.preparedQueries[.of(id)] !== new.preparedQueries[.of(id)]
  }
}

/// A prepared query with its compiled template, if it is one.
final class PreparedQueryEntry: Sendable {
  let row: Row<PreparedQuery>
  let template: QueryTemplate?

  init(_ row: Row<PreparedQuery>, template: QueryTemplate?) {
    self.row = row
    self.template = template
  }

  var id: String { row.value.id }
}
