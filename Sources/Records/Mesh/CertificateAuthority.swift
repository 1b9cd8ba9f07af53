// The records of the cluster's certificate authority, which issues certificates to services, agents and servers
// (`/v1/connect/ca`).

/// A root certificate. One root is active; the others are being rotated out.
public struct CARoot: Record {
  /// The SHA-1 of the certificate, in hexadecimal pairs.
  public var id = ""
  public var name = ""
  public var serialNumber: UInt64 = 0
  /// The identifier of the key that signs, in hexadecimal pairs.
  public var signingKeyID = ""
  /// The trust domain's first part: the id of the cluster.
  public var externalTrustDomain = ""
  public var notBefore = Timestamp()
  public var notAfter = Timestamp()
  /// PEM.
  public var rootCert = ""
  /// The intermediates between the root and its leaves, and the cross-signed link to the previous root; PEM.
  public var intermediateCerts: [String] = []
  /// PEM; never set by the built-in provider, which keeps them in its own state.
  public var signingCert = ""
  public var signingKey = Secret()
  public var active = false
  /// When another root replaced it.
  public var rotatedOutAt = Timestamp()
  /// `ec` or `rsa`.
  public var privateKeyType = ""
  public var privateKeyBits = 0
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}

  public static let schema = Schema<CARoot>("structs.CARoot") {
    $0.field("ID", \.id)
    $0.field("Name", \.name)
    $0.field("SerialNumber", \.serialNumber)
    $0.field("SigningKeyID", \.signingKeyID)
    $0.field("ExternalTrustDomain", \.externalTrustDomain)
    $0.field("NotBefore", \.notBefore)
    $0.field("NotAfter", \.notAfter)
    $0.field("RootCert", \.rootCert)
    $0.field("IntermediateCerts", \.intermediateCerts, .nullWhenEmpty)
    $0.field("SigningCert", \.signingCert, .omitEmpty)
    $0.field("SigningKey", \.signingKey, .secret)
    $0.field("Active", \.active)
    $0.field("RotatedOutAt", \.rotatedOutAt, .hiddenInJSON)
    $0.field("PrivateKeyType", \.privateKeyType)
    $0.field("PrivateKeyBits", \.privateKeyBits)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }
}

/// The operator's configuration of the CA.
public struct CAConfiguration: Record {
  /// Generated once and kept across rotations: the first label of the trust domain.
  public var clusterID = ""
  /// `consul` for the built-in one.
  public var provider = ""
  /// The provider's options, such as `LeafCertTTL`.
  public var config = DynamicMap()
  /// The persistent state of an external provider.
  public var state = StringMap()
  /// Activates a new root even if the old one cannot cross-sign it.
  public var forceWithoutCrossSigning = false
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}

  public static let schema = Schema<CAConfiguration>("structs.CAConfiguration") {
    $0.field("ClusterID", \.clusterID, .hiddenInJSON)
    $0.field("Provider", \.provider)
    $0.field("Config", \.config)
    $0.field("State", \.state, .nullWhenEmpty)
    $0.field("ForceWithoutCrossSigning", \.forceWithoutCrossSigning)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }
}

/// The state of the built-in provider for one configuration.
public struct CAProviderState: Record {
  public var id = ""
  /// PEM.
  public var privateKey = Secret()
  public var rootCert = ""
  public var intermediateCert = ""
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}

  public static let schema = Schema<CAProviderState>("structs.CAConsulProviderState") {
    $0.field("ID", \.id)
    $0.field("PrivateKey", \.privateKey, .secret)
    $0.field("RootCert", \.rootCert)
    $0.field("IntermediateCert", \.intermediateCert)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }
}

/// A CA command in the Raft log, and the request that configures the CA.
public struct CARequest: Record {
  /// The raw values are those in the Raft log.
  public enum Operation: String, Sendable, CaseIterable {
    case setRoots = "set-roots"
    case setConfiguration = "set-config"
    case setProviderState = "set-provider-state"
    case deleteProviderState = "delete-provider-state"
    case setRootsAndConfiguration = "set-roots-config"
    case incrementSerial = "increment-provider-serial"
  }

  public var op = ""
  public var datacenter = ""
  /// The index of the roots that a change of roots is based on.
  public var index: UInt64 = 0
  public var roots: [Row<CARoot>] = []
  public var config: CAConfiguration?
  public var providerState: CAProviderState?
  public var token = ""

  public init() {}

  public init(_ operation: Operation) { op = operation.rawValue }

  public static let schema = Schema<CARequest>("structs.CARequest") {
    $0.field("Op", \.op)
    $0.field("Datacenter", \.datacenter)
    $0.field("Index", \.index)
    $0.field("Roots", \.roots)
    $0.field("Config", \.config)
    $0.field("ProviderState", \.providerState)
    $0.field("Token", \.token)
  }
}

/// Obtains a Raft index for a new leaf certificate.
public struct CALeafRequest: Record {
  public static let incrementIndex = "increment-index"

  public var op = ""
  public var datacenter = ""
  public var token = ""

  public init() {}

  public init(datacenter: String) {
    op = Self.incrementIndex
    self.datacenter = datacenter
  }

  public static let schema = Schema<CALeafRequest>("structs.CALeafRequest") {
    $0.field("Op", \.op)
    $0.field("Datacenter", \.datacenter)
    $0.field("Token", \.token)
  }
}

/// A certificate issued by the CA.
public struct IssuedCertificate: Record {
  /// Hexadecimal pairs.
  public var serialNumber = ""
  /// PEM, including the intermediates that lead to an already trusted root.
  public var certPEM = ""
  /// PEM; empty if the requester generated the key.
  public var privateKeyPEM = Secret()
  public var service = ""
  public var serviceURI = ""
  public var agent = ""
  public var agentURI = ""
  public var serverURI = ""
  /// The kind of a gateway.
  public var kind = ""
  public var kindURI = ""
  public var validAfter = Timestamp()
  public var validBefore = Timestamp()
  public var scope = Scope.default
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}

  public static let schema = Schema<IssuedCertificate>("structs.IssuedCert") {
    $0.field("SerialNumber", \.serialNumber)
    $0.field("CertPEM", \.certPEM, .omitEmpty)
    $0.field("PrivateKeyPEM", \.privateKeyPEM, .omitEmpty)
    $0.field("Service", \.service, .omitEmpty)
    $0.field("ServiceURI", \.serviceURI, .omitEmpty)
    $0.field("Agent", \.agent, .omitEmpty)
    $0.field("AgentURI", \.agentURI, .omitEmpty)
    $0.field("ServerURI", \.serverURI, .omitEmpty)
    $0.field("Kind", \.kind, .omitEmpty)
    $0.field("KindURI", \.kindURI, .omitEmpty)
    $0.field("ValidAfter", \.validAfter)
    $0.field("ValidBefore", \.validBefore)
    $0.scope(\.scope)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }
}
