package import Model

extension APIGatewayListener {
  /// The JWT requirements for the requests of a rule, all of which must be met.
  ///
  /// The rule's requirement replaces the listener's `Default`, but inherits the claims that it does not mention. The listener's
  /// `Override` applies in addition, and decides the claims that both mention.
  package func tokens(for rule: HTTPRouteRule) -> [IntentionJWTRequirement] {
    let general = self.default?.jwt?.providers ?? []
    let own = rule.filters.jwt?.providers ?? []
    let enforced = override?.jwt?.providers ?? []
    let chosen = own.isEmpty ? general : own.map { $0.inheritingClaims(from: general) }
    return [enforced, chosen.map { $0.overridden(by: enforced) }].filter { !$0.isEmpty }.map { providers in
      var requirement = IntentionJWTRequirement()
      requirement.providers = providers
      return requirement
    }
  }

  var tokenProviders: [IntentionJWTProvider] { [override, self.default].flatMap { $0?.jwt?.providers ?? [] } }
}

extension IntentionJWTProvider {
  private func claims(in others: [IntentionJWTProvider]) -> [IntentionJWTClaimVerification] {
    others.first { $0.name == name }?.verifyClaims ?? []
  }

  fileprivate func inheritingClaims(from others: [IntentionJWTProvider]) -> IntentionJWTProvider {
    var provider = self
    provider.verifyClaims += claims(in: others).filter { claim in !verifyClaims.contains { $0.path == claim.path } }
    return provider
  }

  fileprivate func overridden(by others: [IntentionJWTProvider]) -> IntentionJWTProvider {
    let enforced = claims(in: others)
    var provider = self
    provider.verifyClaims = verifyClaims.map { claim in enforced.first { $0.path == claim.path } ?? claim }
    return provider
  }
}

extension GatewayJWTRequirement {
  /// Envoy needs a route for each pair of a rule's providers and its listener's.
  static let providersMax = 16

  /// - Parameter place: the path of the requirement in its entry.
  func check(_ place: String) throws(ConfigEntryError) {
    try require(
      providers.count <= Self.providersMax,
      "\(place) lists \(providers.count) providers; use at most \(Self.providersMax)")
    var names: Set<String> = []
    for (index, provider) in providers.enumerated() {
      try require(!provider.name.isEmpty, "\(place).Providers[\(index)].Name is required")
      try require(
        names.insert(provider.name).inserted, "\(place) lists the provider \(provider.name) twice; remove one")
      for claim in provider.verifyClaims {
        try require(
          !claim.path.isEmpty && !claim.path.contains(""),
          "\(place).Providers[\(index)] has a claim without a name; set its Path")
      }
    }
  }
}

extension ConfigEntry {
  /// The distinct JWT providers that the entry requires, in order of first appearance.
  package var tokenProviderNames: [String] {
    var providers: [IntentionJWTProvider] = []
    if let intentions = self.as(ServiceIntentions.self) {
      let requirements = [intentions.jwt] + intentions.sources.flatMap(\.permissions).map(\.jwt)
      providers = requirements.flatMap { $0?.providers ?? [] }
    } else if let gateway = self.as(APIGateway.self) {
      providers = gateway.listeners.flatMap(\.tokenProviders)
    } else if let route = self.as(HTTPRoute.self) {
      providers = route.rules.flatMap { $0.filters.jwt?.providers ?? [] }
    }
    return providers.map(\.name).withoutDuplicates
  }
}
