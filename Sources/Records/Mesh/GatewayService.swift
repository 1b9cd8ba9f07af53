/// A service linked to an ingress or terminating gateway by the gateway's config entry.
public struct GatewayService: Record {
  public var gateway = ServiceName()
  public var service = ServiceName()
  /// `ingress-gateway` or `terminating-gateway`.
  public var gatewayKind = ""
  /// Where an ingress gateway listens for the service.
  public var port = 0
  public var `protocol` = ""
  public var hosts: [String] = []
  /// The TLS settings with which a terminating gateway connects to the service.
  public var caFile = ""
  public var certFile = ""
  public var keyFile = ""
  public var sni = ""
  /// Whether the entry links the service through a wildcard.
  public var isFromWildcard = false
  /// `service` if it is in the catalog, `destination` for an external address; "" if it does not exist.
  public var serviceKind = ""
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0
  public var autoHostRewrite = false

  public init() {}

  public static let schema = Schema<GatewayService>("structs.GatewayService") {
    $0.field("Gateway", \.gateway)
    $0.field("Service", \.service)
    $0.field("GatewayKind", \.gatewayKind)
    $0.field("Port", \.port, .omitEmpty)
    $0.field("Protocol", \.protocol, .omitEmpty)
    $0.field("Hosts", \.hosts, .omitEmpty)
    $0.field("CAFile", \.caFile, .omitEmpty)
    $0.field("CertFile", \.certFile, .omitEmpty)
    $0.field("KeyFile", \.keyFile, .omitEmpty)
    $0.field("SNI", \.sni, .omitEmpty)
    $0.field("FromWildcard", \.isFromWildcard, .omitEmpty)
    $0.field("ServiceKind", \.serviceKind, .omitEmpty)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
    $0.field("AutoHostRewrite", \.autoHostRewrite, .omitEmpty)
  }
}
