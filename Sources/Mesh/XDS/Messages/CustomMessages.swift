import Model
import ProconsulEnvoyMessages
import ProconsulProxySpec

extension Translation {
  /// A user-supplied message, normalized to camelCase field names.
  static func custom(_ json: String, as type: String) throws -> Dynamic {
    var written = try Dynamic(json: Array(json.utf8))
    if case .object(var members) = written {
      members["@type"] = nil
      written = .object(members)
    }
    return try EnvoyMessages.decode(EnvoyMessages.encode(written, as: type), as: type)
  }

  /// The user's cluster with the mesh's TLS settings.
  func custom(_ cluster: ProxyCluster) throws -> Dynamic {
    try Self.custom(cluster.envoyJSON, as: "envoy.config.cluster.v3.Cluster")
      .replacing("transportSocket", cluster.tls.map { message($0, of: cluster.name) })
  }

  /// The user's listener, with the TLS settings and intentions of the listener that it replaces.
  func custom(_ listener: ProxyListener) throws -> Dynamic {
    let written = try Self.custom(listener.envoyJSON, as: "envoy.config.listener.v3.Listener")
    guard let rules = listener.chains.first else { return written }
    return
      written
      .replacing("filterChains", written["filterChains"]?.array.map { .array($0.map { guarded($0, by: rules) }) })
      .replacing("defaultFilterChain", written["defaultFilterChain"].map { guarded($0, by: rules) })
  }

  private func guarded(_ chain: Dynamic, by rules: ListenerChain) -> Dynamic {
    var filters = chain["filters"]?.array ?? []
    let manager = FilterChain(filters: filters).manager
    if let callers = rules.callers {
      if let manager, let settings = filters[manager]["typedConfig"] {
        let normalization = rules.http?.normalization ?? snapshot.normalization
        let requestFilters = guards(of: rules, normalization) + (settings["httpFilters"]?.array ?? [])
        filters[manager] = filters[manager].replacing(
          "typedConfig", settings.replacing("httpFilters", .array(requestFilters)).normalizing(normalization))
      } else {
        filters.insert(connectionRules(callers), at: 0)
      }
    }
    if let limit = rules.connectionLimit { filters.insert(limit, at: 0) }
    return
      chain
      .replacing("filters", .list(auditing(filters, of: rules)))
      .replacing("transportSocket", rules.tls.map { message($0, for: manager == nil ? nil : rules.http) })
  }
}

extension Dynamic {
  /// The same message with another value of a field; nil leaves it as it is.
  fileprivate func replacing(_ field: String, _ value: Dynamic?) -> Dynamic {
    guard let value, var members = object else { return self }
    members[field] = value
    return .object(members)
  }
}
