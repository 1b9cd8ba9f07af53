import Model
import ProconsulACL
import ProconsulAuthorization
import ProconsulKernel
import ProconsulStore

/// Reads one namespace with its usage. For a token without any permission in it, the namespace appears not to exist.
struct NamespaceRead: DescribedQuery, IndexedQuery {
  static let method = "Namespace.Read"

  var name = ""
  var parent = Scope.default

  func evaluate(_ state: StateSnapshot) -> QueryResult<Namespace?> {
    result(state.namespace(parent.with(namespace: name)), state.in(parent))
  }

  func evaluate(_ state: StateSnapshot, for reader: Reader) -> LimitedResult<Namespace?> {
    LimitedResult(
      reader.knows(parent.with(namespace: name))
        ? evaluate(state) : result(nil, state.in(parent, for: reader.in(parent))))
  }

  private func result(_ namespace: Namespace?, _ partition: StateSnapshot) -> QueryResult<Namespace?> {
    QueryResult(
      index: namespace?.modifyIndex ?? partition.tables.removalIndex, value: namespace,
      watch: [.namespaces])
  }

  func limit(_ reply: inout Namespace?, to reader: Reader) -> Bool { false }

  typealias Value = Namespace?
  typealias Response = IndexedReply<Self>
  static let arguments = describe("NamespaceReadRequest") {
    $0.field("Name", \.query.name)
    $0.partition(of: \.query.parent, .optIn)
  }
  static let schema = describe("NamespaceResponse", "Record")
}

/// The namespaces in which the token has any permission, ordered by name.
struct NamespaceList: DescribedQuery, IndexedQuery, LastGoodQuery {
  typealias Reply = [Namespace]
  static let method = "Namespace.List"
  static var isReplicated: Bool { true }

  /// Whether to fail rather than omit namespaces. A secondary datacenter would treat omitted namespaces as lost.
  var isComplete = false
  var parent = Scope.default

  func permission(_ reader: Reader) -> Permission? { isComplete ? .operatorRead : nil }

  func evaluate(_ state: StateSnapshot) -> QueryResult<[Namespace]> {
    list(state.tables.in(parent).scopes, state, since: state.tables.in(parent).removalIndex)
  }

  func evaluate(_ state: StateSnapshot, for reader: Reader) -> LimitedResult<[Namespace]> {
    let removal = state.in(parent, for: reader.in(parent)).tables.removalIndex
    return LimitedResult(list(state.tables.in(parent).scopes.filter(reader.knows), state, since: removal))
  }

  private func list(_ scopes: [Scope], _ state: StateSnapshot, since removal: UInt64) -> QueryResult<[Namespace]> {
    let found = scopes.filter { state.tables.record(of: $0)?.holdsOnlyImports != true }.compactMap {
      isComplete ? state.tables.record(of: $0) ?? state.namespace($0) : state.namespace($0)
    }
    let index = found.reduce(removal) { max($0, $1.modifyIndex) }
    return QueryResult(index: index, value: found.sorted { bytewiseLess($0.name, $1.name) }, watch: [.namespaces])
  }

  func limit(_ reply: inout [Namespace], to reader: Reader) -> Bool { false }

  typealias Value = [Namespace]
  typealias Response = IndexedReply<Self>
  static let arguments = describe("NamespaceListRequest") {
    $0.field("Complete", \.query.isComplete)
    $0.partition(of: \.query.parent, .optIn)
  }
  static let schema = describe("NamespaceListResponse", "Records", .neverNil)
}

extension Reader {
  fileprivate func knows(_ scope: Scope) -> Bool { !self.in(scope).isOutsider || allows(.operatorRead) }
}

extension StateSnapshot {
  /// A namespace as the API shows it.
  func namespace(_ scope: Scope) -> Namespace? {
    guard tables.contains(scope),
      var namespace = tables.record(of: scope) ?? (scope.isDefaultNamespace ? .builtIn(scope) : nil),
      !namespace.holdsOnlyImports
    else { return nil }
    namespace.defaults = self.in(scope).withCurrentLinks(namespace.defaults)
    if !scope.isDefault { namespace.usage = tables.in(scope).usage }
    return namespace
  }
}

extension Namespace {
  /// The default namespace before it is edited.
  fileprivate static func builtIn(_ scope: Scope) -> Namespace {
    var namespace = Namespace(scope)
    namespace.description = MatchedPhrase.Stored.defaultNamespace
    return namespace
  }
}
