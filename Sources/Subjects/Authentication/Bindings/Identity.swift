package import Model

/// An identity verified by an auth method: the attributes for the selectors and names of binding rules.
package enum Identity: Sendable, Equatable {
  case claims(ClaimAttributes)
  case serviceAccount(ServiceAccountAttributes)
  case aws(AWSAttributes)

  /// The attributes available in `${…}`.
  package var variables: [String: String] {
    switch self {
    case .claims(let attributes): attributes.variables
    case .serviceAccount(let attributes): attributes.variables
    case .aws(let attributes): attributes.variables
    }
  }

  /// Whether a selector matches the identity; "" matches all.
  ///
  /// - Throws: `FilterError` for selectors that are invalid for this kind of identity.
  package func matches(_ selector: String) throws(FilterError) -> Bool {
    if selector.isEmpty { return true }
    return switch self {
    case .claims(let attributes): try Filter<ClaimAttributes>(selector).matches(attributes)
    case .serviceAccount(let attributes): try Filter<ServiceAccountAttributes>(selector).matches(attributes)
    case .aws(let attributes): try Filter<AWSAttributes>(selector).matches(attributes)
    }
  }
}

/// The mapped claims of a token: `value.NAME`, `list.NAME`.
package struct ClaimAttributes: Sendable, Equatable, Filterable {
  package var values = StringMap()
  package var lists: [String: [String]] = [:]
  /// Mapped values whose claims the token lacks. Selectors do not find them; in names they stand for "", as in Consul.
  var missingValues: Set<String> = []

  package init() {}

  /// All mapped attributes, with empty values.
  init(template: ClaimMapping) {
    for entry in template.values { values[entry.value] = "" }
    for entry in template.lists { lists[entry.value] = [] }
  }

  var variables: [String: String] {
    var variables: [String: String] = [:]
    for name in missingValues { variables["value.\(name)"] = "" }
    for entry in values { variables["value.\(entry.key)"] = entry.value }
    return variables
  }

  package static let filterMembers: [(name: String, shape: Shape)] = [("value", .map), ("list", .lists)]

  package func filterMember(_ index: Int) -> Selected { index == 0 ? .map(values) : .lists(lists) }
}

/// A Kubernetes service account: `serviceaccount.name` and so on.
package struct ServiceAccountAttributes: Sendable, Equatable, Filterable {
  struct Names: Record {
    var namespace = ""
    var name = ""
    var uid = ""

    static let schema = Schema<Names>("authentication.ServiceAccount") {
      $0.field("namespace", \.namespace)
      $0.field("name", \.name)
      $0.field("uid", \.uid)
    }
  }

  var account = Names()

  var variables: [String: String] {
    [
      "serviceaccount.namespace": account.namespace, "serviceaccount.name": account.name,
      "serviceaccount.uid": account.uid,
    ]
  }

  package static var filterMembers: [(name: String, shape: Shape)] { [("serviceaccount", Names.shape)] }

  package func filterMember(_ index: Int) -> Selected { .record(account) }
}

/// An AWS role or user.
package struct AWSAttributes: Sendable, Equatable, Filterable {
  package var name = ""
  package var id = ""
  package var accountID = ""
  /// Nil unless the method requests entity details.
  package var path: String?
  package var tags = StringMap()

  package init() {}

  var variables: [String: String] {
    var variables = ["entity_name": name, "entity_id": id, "account_id": accountID]
    if let path { variables["entity_path"] = path }
    for tag in tags { variables["entity_tags.\(tag.key)"] = tag.value }
    return variables
  }

  package static let filterMembers: [(name: String, shape: Shape)] = [
    ("entity_name", .string), ("entity_id", .string), ("account_id", .string), ("entity_path", .string),
    ("entity_tags", .map),
  ]

  package func filterMember(_ index: Int) -> Selected {
    switch index {
    case 0: .string(name)
    case 1: .string(id)
    case 2: .string(accountID)
    case 3: .string(path ?? "")
    default: .map(tags)
    }
  }
}
