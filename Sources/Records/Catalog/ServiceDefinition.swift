/// A service as a user describes it: in a configuration file or in a call to the agent.
public struct ServiceDefinition: Record {
  public var kind = ServiceKind.typical
  public var id = ""
  public var name = ""
  public var tags: [String] = []
  public var address = ""
  public var taggedAddresses: [String: ServiceAddress] = [:]
  public var meta = StringMap()
  public var port = 0
  /// Named ports, instead of `port`.
  public var ports: [ServicePort] = []
  public var socketPath = ""
  public var check = Boxed<CheckType>()
  public var checks: [CheckType] = []
  public var weights: Weights?
  public var token = ""
  public var enableTagOverride = false
  public var proxy: Boxed<ConnectProxyConfig>?
  public var connect: Boxed<ServiceConnect>?
  public var locality: Locality?
  public var scope = Scope.default

  public init() {}

  public static let schema = Schema<ServiceDefinition>("structs.ServiceDefinition") {
    $0.field("Kind", \.kind, .omitEmpty, number: 1)
    $0.field("ID", \.id, .omitEmpty, number: 2)
    $0.field("Name", \.name, .omitEmpty, number: 3)
    $0.field("Tags", \.tags, .omitEmpty, number: 4)
    $0.field("Address", \.address, .omitEmpty, number: 5)
    $0.field("TaggedAddresses", \.taggedAddresses, .omitEmpty, number: 16)
    $0.field("Meta", \.meta, .omitEmpty, number: 6)
    $0.field("Port", \.port, .omitEmpty, number: 7)
    $0.field("Ports", \.ports, [.omitEmpty, .omitEmptyOnWire, .notSelectable], number: 20)
    $0.field("SocketPath", \.socketPath, .omitEmpty, number: 18)
    $0.field("Check", \.check, .omitEmpty, number: 8)
    $0.field("Checks", \.checks, .omitEmpty, number: 9)
    $0.field("Weights", \.weights, .omitEmpty, number: 10)
    $0.field("Token", \.token, .omitEmpty, number: 11)
    $0.field("EnableTagOverride", \.enableTagOverride, .omitEmpty, number: 12)
    $0.field("Proxy", \.proxy, .omitEmpty, number: 14)
    $0.field("Connect", \.connect, [.omitEmpty, .skipsUnknown], number: 15)
    $0.field("Locality", \.locality, .omitEmpty, number: 19)
    $0.scope(\.scope)
    $0.message.emptyMessage(17)
  }
}
