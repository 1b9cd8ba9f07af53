import Model

extension CallerPolicy {
  /// The permissions of an intention as every proxy applies them: the first whose request and token both fit decides.
  ///
  /// A request that fits a permission must gain nothing by coming without the token. So what is allowed with a token is denied
  /// without it, whatever follows; and where the default denies, so is what is denied with one.
  package func permissions(of intention: Intention) -> [IntentionPermission] {
    intention.permissions.flatMap { permission -> [IntentionPermission] in
      guard permission.jwt?.providers.isEmpty == false else { return [permission] }
      var denial = permission
      denial.action = Intention.deny
      denial.jwt = nil
      if permission.action == Intention.allow { return [permission, denial] }
      return [allowsByDefault ? permission : denial]
    }
  }

  /// Whether any caller is judged by what it asks for.
  package var judgesRequests: Bool { intentions.contains { !$0.permissions.isEmpty } }
}

extension ListenerChain {
  /// Whether the path of a request decides what it may reach: by intentions, or by the routes of a gateway.
  ///
  /// Services disagree about `..;` and `..%2F`, so paths that have them after normalization are refused there.
  package var goesByPaths: Bool { callers?.judgesRequests ?? (http?.normalization != nil) }
}

extension RequestNormalization {
  /// Whether the mesh entry says in so many words that `%2F` separates nothing for its services.
  package var keepsEscapedSlashes: Bool { pathWithEscapedSlashesAction == "KEEP_UNCHANGED" }
}
