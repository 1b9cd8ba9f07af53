import Basics
import Logging
import Model
import ProconsulCertificates
import ProconsulKernel
import ProconsulMeshRules
import Synchronization

/// Creates providers, and keeps the one in force, which holds a token or connections.
final class CAProviders: Sendable {
  private struct Entry {
    let provider: any CAProvider
    let configuration: CAConfiguration
    let generation: UInt64

    func serves(_ other: CAConfiguration, _ log: CALog) -> Bool {
      generation == log.generation && configuration.hasOptions(of: other) && configuration.clusterID == other.clusterID
        // Another leader may have stored a state that this provider does not know.
        && (other.state == provider.state || other.state == configuration.state)
    }
  }

  private struct State {
    var current: Entry?
    /// Requests may ask for it as soon as its configuration is committed.
    var candidate: Entry?
    var unimported: SignedCertificate?
  }

  private let settings: AuthoritySettings
  let datacenter: String
  private let logger: Logger
  private let state = Mutex(State())

  init(_ settings: AuthoritySettings, datacenter: String, logger: Logger) {
    self.settings = settings
    self.datacenter = datacenter
    self.logger = logger
  }

  /// An intermediate that a provider has failed to accept. It is offered again, because AWS charges for every signature.
  var unimported: SignedCertificate? {
    get { state.withLock { $0.unimported }.flatMap { $0.notAfter > WallClock.now().unixSeconds ? $0 : nil } }
    set { state.withLock { $0.unimported = newValue } }
  }

  /// The provider of the configuration in force.
  func provider(for configuration: CAConfiguration, _ log: CALog) throws -> any CAProvider {
    try state.withLock { state in
      if let candidate = state.candidate, candidate.serves(configuration, log) {
        state.current = candidate
        state.candidate = nil
      }
      if let current = state.current, current.serves(configuration, log) { return current.provider }
      let entry = try make(configuration, replacing: nil, log)
      state.current = entry
      return entry.provider
    }
  }

  /// The provider of a configuration that is yet to be committed.
  func candidate(for configuration: CAConfiguration, replacing former: CAConfiguration, _ log: CALog) throws
    -> any CAProvider
  {
    let entry = try make(configuration, replacing: former, log)
    state.withLock { $0.candidate = entry }
    return entry.provider
  }

  func dropCandidate() { state.withLock { $0.candidate = nil } }

  private func make(_ configuration: CAConfiguration, replacing former: CAConfiguration?, _ log: CALog) throws -> Entry
  {
    let context = CAProviderContext(
      configuration: configuration, former: former, options: try configuration.options, datacenter: datacenter,
      isPrimary: settings.isPrimary, logger: logger
    ) { try await Self.save($0, of: configuration, log) }
    let provider: any CAProvider
    if !configuration.isExternal {
      provider = BuiltInProvider(context, log: log)
    } else if let external = settings.externalProviders {
      provider = try external.make(context)
    } else {
      throw ServerError.rejected("this server has no external CA providers: use \"consul\"")
    }
    return Entry(provider: provider, configuration: configuration, generation: log.generation)
  }

  private static func save(_ state: StringMap, of configuration: CAConfiguration, _ log: CALog) async throws {
    // A secondary datacenter has stored none before its first intermediate.
    var stored = log.state.caConfiguration ?? configuration
    guard stored.hasOptions(of: configuration), stored.state != state else { return }
    stored.state = state
    try await log.commit(.setConfiguration) { $0.config = stored }
  }
}

extension CAConfiguration {
  var kind: CAProviderKind {
    get throws(ServerError) {
      guard let kind = CAProviderKind(rawValue: provider) else { throw .rejected(CAProviderKind.refusal(of: provider)) }
      return kind
    }
  }

  /// Whether Vault or AWS holds the keys.
  var isExternal: Bool { CAProviderKind(rawValue: provider).map { $0 != .builtIn } ?? false }

  /// The options that all providers have.
  var options: ProviderOptions {
    get throws(ServerError) {
      try ProviderOptions(try kind == .builtIn ? config : CAProviderKind.spellingCommonOptions(config))
    }
  }

  func hasOptions(of other: CAConfiguration) -> Bool { provider == other.provider && config == other.config }

  /// As the API shows it.
  var withoutSecrets: CAConfiguration {
    guard provider == CAProviderKind.vault.rawValue else { return self }
    var shown = self
    shown.config = VaultSecrets.hidden(config)
    return shown
  }

  /// Validates a configuration that a caller wants, and completes it from the one in force.
  func replacing(_ current: CAConfiguration, isPrimary: Bool) throws(ServerError) -> CAConfiguration {
    let kind = try kind
    let stored = provider == current.provider ? current.config : nil
    var new = self
    new.clusterID = current.clusterID
    new.modifyIndex = current.modifyIndex
    do throws(CAOptionError) {
      if kind == .vault { new.config = try VaultSecrets.restored(config, from: stored) }
      try kind.check(new.config, isPrimary: isPrimary, stored: stored ?? DynamicMap())
    } catch {
      throw .rejected("invalid CA configuration: \(error)")
    }
    guard isExternal else { return new }
    guard state.isEmpty || state == current.state else {
      throw .rejected("invalid CA configuration: State belongs to the provider: leave it out")
    }
    new.state = current.state
    return new
  }
}
