import ProconsulHTTPServer
import ProconsulRoutes

@testable import ProconsulHTTPAPI

/// The reference page of the HTTP API, generated from the route table.
enum APIReference {
  /// In the order of the page. A path belongs to the section with the longest matching prefix.
  private static let sections: [(title: String, prefixes: [String])] = [
    ("Agent", ["/v1/agent/"]),
    ("Local services and checks", ["/v1/agent/service", "/v1/agent/check", "/v1/agent/health/"]),
    ("Catalog", ["/v1/catalog/"]),
    ("Health", ["/v1/health/"]),
    ("KV store and transactions", ["/v1/kv/", "/v1/kv-", "/v1/txn"]),
    ("Sessions", ["/v1/session/"]),
    ("Prepared queries", ["/v1/query"]),
    ("Events", ["/v1/event/"]),
    ("Network coordinates", ["/v1/coordinate/"]),
    ("Access control", ["/v1/acl/"]),
    ("Namespaces", ["/v1/namespace"]), ("Admin partitions", ["/v1/partition"]),
    ("Config entries", ["/v1/config", "/v1/discovery-chain/", "/v1/exported-services"]),
    ("Service mesh", ["/v1/connect/", "/v1/agent/connect/"]),
    ("Cluster peering", ["/v1/peering"]),
    ("Operating the cluster", ["/v1/status/", "/v1/operator/", "/v1/snapshot"]),
    ("Internal", ["/v1/internal/"]),
  ]

  private static let introduction = """
    # HTTP API

    <!-- Generated from the route table by `make docs`; manual changes are lost. -->

    Every agent serves the API, by default on `127.0.0.1:8500`. Bodies are JSON with Consul's field names; errors are plain
    text. Routes marked † are not in Consul's community edition; they respond to a mistake with 4xx, not 500,
    except to an unknown datacenter, which may only be cut off. See also
    [Differences from Consul](differences.md) and [Limits](limits.md#http-api-requests).

    ## Conventions

    | Topic | How it works |
    | --- | --- |
    | [Tokens](../guides/access-control.md#tokens) | Send `X-Consul-Token` or `Authorization: Bearer`; `?token=` also works. Without a token, the agent's default token applies. A missing permission gives status 403. Lists leave out what the token may not read, and the response then has `X-Consul-Results-Filtered-By-ACLs` unless the request is anonymous. |
    | Datacenter | `?dc=NAME` forwards a request about replicated state to another datacenter. In catalog writes, the body takes precedence. Routes about the agent itself ignore it. |
    | [Blocking queries](../guides/watches.md#blocking-queries) | Pass a response's `X-Consul-Index` as `?index=` to wait for a change. `?wait=` limits the wait: by default 5 minutes, at most 10. |
    | [Consistency](consistency.md) | The leader serves reads. `?stale` lets any server respond, `?max_stale=` bounds its lag, and `?consistent` makes the leader confirm its leadership first. |
    | [Caching](../guides/watches.md#sparing-the-servers) | On routes that list `cached`, that parameter lets the agent respond from its cache, subject to `Cache-Control`. |
    | [Filters](limits.md#filters-and-regular-expressions) | On routes that list `filter`, an expression such as `Service.Meta.env == "prod"` selects the elements. |
    | Nodes | `node-meta=KEY:VALUE` selects nodes by metadata and can be repeated. `near=NODE` sorts by estimated round-trip time; `_agent` means this agent's node. |
    | Selecting data | A route ignores the parameters that it does not list, as in Consul; for `filter`, `tag` and the like, the agent logs a warning. `peer` and `sameness-group` get status 400 instead, and so do `at` and `history` on the routes of keys. |
    | Mistakes in writes | A write gets status 400 for a parameter that looks like a misspelling of one that it knows, and for `cas` or `dry-run` if it does not list them. Any unknown parameter gets 400 in a write with `recurse`, in a deregistration or maintenance through the catalog, and in an apply or rollback of config entries or policies. In a write, `recurse=false` and `prune=false` mean no. |
    | [Namespaces](../guides/namespaces.md) | With `tenancy.enabled`, a route that lists `ns` takes the namespace from the body, `?ns=` or `X-Consul-Namespace`, in this order. Otherwise it uses the token's namespace. `ns=*` reads all namespaces that the token may read. Other routes ignore the parameter. Without `tenancy.enabled`, a namespace or partition in a parameter or header gets status 400, and so does any name other than `default` in a body. |
    | [Partitions](../guides/partitions.md) | A route that lists `partition` takes the partition from the body, `?partition=` or `X-Consul-Partition`, in this order. Otherwise it uses the token's partition. If that is `default`, it uses the agent's partition. An agent's own services and checks are only in its own partition. |
    | Format | `?pretty` indents JSON. Larger responses are compressed for clients that accept gzip. |
    """

  static var markdown: String {
    var lines = [introduction]
    for (title, _) in sections {
      lines += ["", "## \(title)", "", "| Route | Purpose | Permission | Parameters |", "| --- | --- | --- | --- |"]
      for endpoint in Endpoints.all where section(of: endpoint.path) == title {
        lines += endpoint.routes.filter(\.isOffered).map { row($0, path: endpoint.path) }
      }
    }
    return lines.joined(separator: "\n") + "\n"
  }

  private static func section(of path: String) -> String? {
    let matches = sections.flatMap { section in
      section.prefixes.filter { path.hasPrefix($0) }.map { (title: section.title, length: $0.count) }
    }
    return matches.max { $0.length < $1.length }?.title
  }

  private static func row(_ route: Route, path: String) -> String {
    let doc = route.documentation
    let name = "`\(route.method.name) \(path)\(doc.suffix)`" + (doc.isAddition ? " †" : "")
    let scope: [String] =
      switch route.level {
      case .datacenter: []
      case .partition: ["partition"]
      case .namespace: ["ns", "partition"]
      case .namespaceOrAll: ["ns", "ns=*", "partition"]
      }
    let parameters = (doc.parameters + scope).map { "`\($0)`" }.joined(separator: ", ")
    return "| \(name) | \(doc.summary) | \(doc.needs.isEmpty ? "none" : doc.needs) | \(parameters) |"
  }
}
