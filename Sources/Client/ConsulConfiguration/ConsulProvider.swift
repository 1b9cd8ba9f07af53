import AsyncAlgorithms
public import Configuration
public import ConsulClient

/// A provider for swift-configuration that watches the keys below a prefix: with the prefix `web`, the key `web/http/timeout`
/// is the value of `http.timeout`. The last values are kept while the agent is unreachable.
public struct ConsulProvider: ConfigProvider {
  private let read: Updates<KeySnapshot>.Read
  private let options: QueryOptions
  private let live: LiveValue<KeySnapshot>

  /// Reads the keys and watches them. `isSecret` decides by the full key whether a value must be kept out of logs.
  public init(
    _ client: ConsulClient, prefix: String, options: QueryOptions = QueryOptions(),
    isSecret: @escaping @Sendable (String) -> Bool = { _ in false },
    onFailure: @escaping @Sendable (any Error) -> Void = { _ in }
  ) async throws {
    let folder = prefix.split(separator: "/").map { $0 + "/" }.joined()
    read = { try await client.kv.list(prefix: folder, $0).map { KeySnapshot(folder: folder, $0, isSecret: isSecret) } }
    self.options = options
    live = try await LiveValue(client.watch(options: options, read, onFailure: onFailure))
  }

  public var providerName: String { live.value.providerName }

  public func snapshot() -> any ConfigSnapshot { live.value }

  public func value(forKey key: AbsoluteConfigKey, type: ConfigType) throws -> LookupResult {
    try live.value.value(forKey: key, type: type)
  }

  public nonisolated(nonsending) func fetchValue(forKey key: AbsoluteConfigKey, type: ConfigType) async throws
    -> LookupResult
  {
    try await read(options).value.value(forKey: key, type: type)
  }

  public nonisolated(nonsending) func watchValue<Return: ~Copyable>(
    forKey key: AbsoluteConfigKey, type: ConfigType,
    updatesHandler:
      nonisolated(nonsending) (ConfigUpdatesAsyncSequence<Result<LookupResult, any Error>, Never>) async throws ->
      Return
  ) async throws -> Return {
    let changes = live.values.removeDuplicates { $0[key] == $1[key] }
    return try await updatesHandler(.init(changes.map { keys in Result { try keys.value(forKey: key, type: type) } }))
  }

  public nonisolated(nonsending) func watchSnapshot<Return: ~Copyable>(
    updatesHandler:
      nonisolated(nonsending) (ConfigUpdatesAsyncSequence<any ConfigSnapshot, Never>) async throws -> Return
  ) async throws -> Return {
    try await updatesHandler(.init(live.values.map { $0 as any ConfigSnapshot }))
  }
}
