import Model

/// A valid `provider=…` or `exec=…` entry.
package struct DiscoveryQuery: Sendable, CustomStringConvertible {
  /// In bytes.
  static let sizeMax = 16 << 10
  /// One agent that answers is enough to join, and each address costs a connection.
  static let addressMax = 1000

  /// The query without its secrets.
  package let description: String
  /// What is accepted, as in Consul, but has no effect.
  package let warnings: [String]
  private let provider: any Provider
  private let secrets: [Secret]

  package init(_ text: String) throws(DiscoveryError) {
    guard text.utf8.count <= Self.sizeMax else {
      throw DiscoveryError("the query is longer than \(Self.sizeMax) bytes: shorten it")
    }
    if let command = ProgramProvider.command(in: text) {
      let program = try ProgramProvider(command)
      provider = program
      description = program.redacted
      secrets = ProgramProvider.secrets(in: command)
      warnings = []
      return
    }
    var settings = QuerySettings(try QueryPairs(text))
    provider = try Self.provider(&settings)
    description = settings.redacted
    secrets = settings.secrets
    warnings = settings.warnings
  }

  private static func provider(_ settings: inout QuerySettings) throws(DiscoveryError) -> any Provider {
    switch settings.optional("provider") {
    case "aws": return try AWSProvider(&settings)
    case "azure": return try AzureProvider(&settings)
    case "digitalocean": return try DigitalOceanProvider(&settings)
    case "gce": return try GCEProvider(&settings)
    case "hcloud": return try HetznerProvider(&settings)
    case "k8s": return try KubernetesProvider(&settings)
    case "srv": return try SRVProvider(&settings)
    case nil: throw DiscoveryError("this is neither an address nor a query: add provider=NAME, or begin with exec=")
    case let other?:
      let name = QuerySettings.isKeyName(other) ? "the provider \(other)" : "this provider"
      throw DiscoveryError(
        "\(name) is not supported: choose aws, azure, digitalocean, gce, hcloud, k8s or srv, or write "
          + "\"exec=PROGRAM ARGUMENTS\" with a program that prints the addresses")
    }
  }

  /// Asks the provider. Nothing is cached, neither addresses nor credentials.
  ///
  /// - Returns: `host` or `host:port` of each server, without duplicates.
  package func addresses(on host: any DiscoveryHost) async throws(DiscoveryError) -> [String] {
    let found = try await Lookup(host, secrets: secrets).run(provider.addresses)
    return Array(found.withoutDuplicates.prefix(Self.addressMax))
  }
}
