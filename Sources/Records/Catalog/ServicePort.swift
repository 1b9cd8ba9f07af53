/// One of the named ports of a service.
public struct ServicePort: Record {
  public var name = ""
  public var port = 0
  /// Whether callers that name no port get this one.
  public var isDefault = false

  public init() {}

  public init(name: String, port: Int, isDefault: Bool = false) {
    self.name = name
    self.port = port
    self.isDefault = isDefault
  }

  public static let schema = Schema<ServicePort>("structs.ServicePort") {
    $0.field("Name", \.name, number: 2)
    $0.field("Port", \.port, number: 1)
    $0.field("Default", \.isDefault, number: 3)
  }
}

extension [ServicePort] {
  /// The number of the default port; nil if the list is empty.
  package var defaultNumber: Int? { (first(where: \.isDefault) ?? first)?.port }

  /// Case is ignored, as in DNS, unless that leaves a choice.
  package func named(_ name: String) -> ServicePort? {
    first { $0.name == name } ?? first { $0.name.isSameName(as: name) }
  }

  /// The same ports with another number for the default one.
  package func withDefaultNumber(_ number: Int) -> [ServicePort] {
    map { $0.isDefault ? ServicePort(name: $0.name, port: number, isDefault: true) : $0 }
  }
}

extension NodeService {
  /// The port for callers that name none: `port`, or the default one among `ports`.
  public var defaultPort: Int { port != 0 ? port : ports.defaultNumber ?? 0 }

  /// The number of a named port; nil if the instance has none of that name.
  public func port(named name: String) -> Int? { ports.named(name)?.port }

  /// The named ports that callers in the mesh can reach at this instance.
  package var meshPorts: [ServicePort] {
    if kind == ServiceKind.connectProxy { return proxy.value.localServicePorts }
    return !ports.isEmpty && connect.value.native ? ports : []
  }
}

extension ConnectProxyConfig {
  /// The port of the service for callers that name none.
  package var defaultLocalPort: Int { localServicePort != 0 ? localServicePort : localServicePorts.defaultNumber ?? 0 }
}
