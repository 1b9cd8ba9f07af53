import Basics
import Model

/// A service and the agent to ask for it, as gRPC clients name them: `consul://[user:password@]host:port/service?parameters`.
///
/// The parameters are `healthy`, `tag` (repeatable), `dc`, `near`, `limit`, `wait`, `token`, `allow-stale`,
/// `require-consistent` and `insecure`.
public struct ServiceURL: Sendable, Equatable {
  public var configuration: ClientConfiguration
  public var service: String
  public var tags: [String] = []
  public var onlyPassing = false
  /// 0 for all instances.
  public var limit = 0
  public var options = QueryOptions()

  /// `configuration` supplies what the URL leaves out, such as TLS, or with `consul:///service`, the agent.
  ///
  /// - Throws: `ClientError.configuration`, also for a parameter that is unknown.
  public init(_ url: String, configuration: ClientConfiguration = ClientConfiguration()) throws(ClientError) {
    guard let url = WebAddress(splitting: url), url.scheme == "consul", url.path.count > 1 else {
      throw .configuration("A service's URL is consul://HOST:PORT/SERVICE")
    }
    self.configuration = configuration
    service = try Self.decode(url.path.dropFirst())
    if !url.authority.isEmpty {
      self.configuration.address = try AgentAddress(url, defaultPort: 8500, secure: configuration.address.isSecure)
    }
    if let login = url.user, !login.isEmpty {
      let (user, password) = Self.split(login[...], at: ":")
      self.configuration.credentials = .init(user: try Self.decode(user), password: try Self.decode(password))
    }
    for (name, value) in url.query.split(separator: "&").map({ Self.split($0, at: "=") }) {
      try set(name, to: try Self.decode(value))
    }
  }

  /// The instances that the URL selects, now and after each change.
  public func instances(_ client: ConsulClient, onFailure: @escaping @Sendable (any Error) -> Void = { _ in })
    -> Updates<[Consul.Instance]>
  {
    client.watch(options: options) {
      try await client.health.instances(of: service, tags: tags, onlyPassing: onlyPassing, $0)
        .map { limit > 0 ? Array($0.prefix(limit)) : $0 }
    } onFailure: {
      onFailure($0)
    }
  }

  private mutating func set(_ name: Substring, to text: String) throws(ClientError) {
    func valid<Value>(_ value: Value?) throws(ClientError) -> Value {
      guard let value else { throw .configuration("Invalid value of \(name): \(text.goQuoted)") }
      return value
    }
    switch name {
    case "healthy": onlyPassing = try valid(Bool(goText: text))
    case "tag": if !text.isEmpty { tags.append(text) }
    case "dc": options.datacenter = text
    case "near": options.near = text
    case "limit": limit = Int(try valid(UInt32(text)))
    case "wait": options.waitTime = try valid(GoDuration(text)).duration
    case "token": options.token = text
    case "allow-stale": options.allowStale = try valid(Bool(goText: text))
    case "require-consistent": options.requireConsistent = try valid(Bool(goText: text))
    case "insecure": configuration.tls.verifies = !(try valid(Bool(goText: text)))
    default: throw .configuration("Unknown parameter: \(name)")
    }
  }

  private static func split(_ text: Substring, at mark: Character) -> (Substring, Substring) {
    let first = text.prefix { $0 != mark }
    return (first, text[first.endIndex...].dropFirst())
  }

  private static func decode(_ text: Substring) throws(ClientError) -> String {
    guard let bytes = PercentEncoding.bytes(of: text.utf8) else {
      throw .configuration("Invalid escape in a service's URL")
    }
    return String(wire: bytes)
  }
}
