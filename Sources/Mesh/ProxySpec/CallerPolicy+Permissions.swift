package import Model

extension CallerPolicy {
  /// Whether an intention's source is the service in a caller's certificate. Unlike in the catalog, case matters.
  package func applies(_ intention: Intention, to caller: ServiceName) -> Bool {
    (intention.sourceName == "*" || intention.sourceName.utf8.elementsEqual(caller.name.utf8))
      && source(of: intention).covers(caller)
  }

  /// The permissions of an intention as every proxy applies them: the first one that matches both request and JWT
  /// decides.
  ///
  /// A matching request must gain nothing by omitting its JWT. So a request that is allowed with a JWT is denied
  /// without one, regardless of later permissions. Under default deny, a denial with a JWT also applies without one.
  package func permissions(of intention: Intention) -> [IntentionPermission] {
    intention.permissions.flatMap { permission -> [IntentionPermission] in
      guard permission.jwt?.providers.isEmpty == false else { return [permission] }
      var denial = permission
      denial.action = IntentionAction.deny.rawValue
      denial.jwt = nil
      if permission.knownAction == .allow { return [permission, denial] }
      return [allowsByDefault ? permission : denial]
    }
  }

  /// Whether any permission matches on the host of a request.
  package var readsHost: Bool {
    let headers = intentions.flatMap(\.permissions).flatMap { $0.http?.header ?? [] }
    return headers.contains { ["host", ":authority"].contains($0.name.lowercased()) }
  }

  /// Whether any intention has layer 7 permissions.
  package var hasPermissions: Bool { intentions.contains { !$0.permissions.isEmpty } }
}

extension ListenerChain {
  /// Whether the request path affects access, through intentions or a gateway's routes.
  ///
  /// Services interpret `..;` and `..%2F` differently, so such chains reject paths that still contain them after
  /// normalization.
  package var goesByPaths: Bool { callers?.hasPermissions ?? (http?.normalization != nil) }
}

extension RequestNormalization {
  /// Whether the mesh entry explicitly states that `%2F` is not a path separator.
  package var keepsEscapedSlashes: Bool { pathWithEscapedSlashesAction == "KEEP_UNCHANGED" }
}
