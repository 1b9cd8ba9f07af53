import Model
import ProconsulCA

// The messages of the public services (docs/reference/grpc-api.md). Enumerations are numbers, so that unknown values can be refused.

// MARK: hashicorp.consul.acl

struct LoginRequest: ProtobufMessage, Sendable {
  var authMethod = ""
  var bearerToken = Secret()
  var meta = StringMap()
  var namespace = ""
  var partition = ""
  var datacenter = ""

  static let layout = ProtobufLayout<Self> {
    $0.field(1, \.authMethod)
    $0.field(2, \.bearerToken)
    $0.field(3, \.meta)
    $0.field(4, \.namespace)
    $0.field(5, \.partition)
    $0.field(6, \.datacenter)
  }
}

struct LoginResponse: ProtobufMessage, Sendable {
  struct Token: ProtobufMessage, Sendable {
    var accessorID = ""
    var secretID = Secret()

    static let layout = ProtobufLayout<Self> {
      $0.field(1, \.accessorID)
      $0.field(2, \.secretID)
    }
  }

  var token = Token()

  static let layout = ProtobufLayout<Self> { $0.field(1, \.token) }
}

struct LogoutRequest: ProtobufMessage, Sendable {
  var token = Secret()
  var datacenter = ""

  static let layout = ProtobufLayout<Self> {
    $0.field(1, \.token)
    $0.field(2, \.datacenter)
  }
}

// MARK: hashicorp.consul.connectca

struct SignRequest: ProtobufMessage, Sendable {
  /// PEM.
  var csr = ""

  static let layout = ProtobufLayout<Self> { $0.field(1, \.csr) }
}

struct SignResponse: ProtobufMessage, Sendable {
  /// PEM, followed by the intermediate certificates.
  var certificate = ""

  static let layout = ProtobufLayout<Self> { $0.field(2, \.certificate) }
}

struct WatchRootsResponse: ProtobufMessage, Sendable, Equatable {
  struct Root: ProtobufMessage, Sendable, Equatable {
    var id = ""
    var name = ""
    var serialNumber: UInt64 = 0
    var signingKeyID = ""
    var certificate = ""
    var intermediates: [String] = []
    var isActive = false
    var rotatedOutAt = Timestamp()

    static let layout = ProtobufLayout<Self> {
      $0.field(1, \.id)
      $0.field(2, \.name)
      $0.field(3, \.serialNumber)
      $0.field(4, \.signingKeyID)
      $0.field(5, \.certificate)
      $0.field(6, \.intermediates)
      $0.field(7, \.isActive)
      $0.field(8, \.rotatedOutAt)
    }
  }

  var activeID = ""
  var trustDomain = ""
  var roots: [Root] = []

  static let layout = ProtobufLayout<Self> {
    $0.field(1, \.activeID)
    $0.field(2, \.trustDomain)
    $0.field(3, \.roots)
  }
}

extension WatchRootsResponse {
  init(_ found: CARoots) {
    let roots = found.roots.map(\.value).map { root in
      Root(
        id: root.id, name: root.name, serialNumber: root.serialNumber, signingKeyID: root.signingKeyID,
        certificate: root.rootCert, intermediates: root.intermediateCerts, isActive: root.active,
        rotatedOutAt: root.rotatedOutAt)
    }
    self.init(activeID: found.activeID, trustDomain: found.trustDomain, roots: roots)
  }
}

// MARK: hashicorp.consul.serverdiscovery

struct WatchServersRequest: ProtobufMessage, Sendable {
  var wantsWANAddresses = false

  static let layout = ProtobufLayout<Self> { $0.field(1, \.wantsWANAddresses) }
}

struct WatchServersResponse: ProtobufMessage, Sendable, Equatable {
  struct Server: ProtobufMessage, Sendable, Equatable {
    var id = ""
    /// Without a port.
    var address = ""
    var version = ""

    static let layout = ProtobufLayout<Self> {
      $0.field(1, \.id)
      $0.field(2, \.address)
      $0.field(3, \.version)
    }
  }

  var servers: [Server] = []

  static let layout = ProtobufLayout<Self> { $0.field(1, \.servers) }
}

// MARK: hashicorp.consul.dataplane

struct FeaturesResponse: ProtobufMessage, Sendable {
  enum Feature: Int, CaseIterable {
    case watchServers = 1
    case certificates, envoyBootstrap, fips
  }

  struct Support: ProtobufMessage, Sendable {
    var feature = 0
    var isSupported = false

    static let layout = ProtobufLayout<Self> {
      $0.field(1, \.feature)
      $0.field(2, \.isSupported)
    }
  }

  var features: [Support] = []

  static let layout = ProtobufLayout<Self> { $0.field(1, \.features) }

  static let supported = Self(
    features: Feature.allCases.map { Support(feature: $0.rawValue, isSupported: $0 != .fips) })
}

struct BootstrapRequest: ProtobufMessage, Sendable {
  var nodeID = ""
  var nodeName = ""
  /// The older name of `proxyID`.
  var serviceID = ""
  var partition = ""
  var namespace = ""
  var proxyID = ""

  static let layout = ProtobufLayout<Self> {
    $0.field(1, \.nodeID)
    $0.field(2, \.nodeName)
    $0.field(3, \.serviceID)
    $0.field(4, \.partition)
    $0.field(5, \.namespace)
    $0.field(6, \.proxyID)
  }
}

struct BootstrapResponse: ProtobufMessage, Sendable {
  /// The older name of `identity`.
  var service = ""
  var namespace = ""
  var partition = ""
  var datacenter = ""
  var config = DynamicMap()
  var nodeName = ""
  /// Envoy's access logs, as JSON.
  var accessLogs: [String] = []
  var identity = ""

  static let layout = ProtobufLayout<Self> {
    $0.field(2, \.service)
    $0.field(3, \.namespace)
    $0.field(4, \.partition)
    $0.field(5, \.datacenter)
    $0.field(6, \.config)
    $0.field(8, \.nodeName)
    $0.field(9, \.accessLogs)
    $0.field(10, \.identity)
  }
}

// MARK: hashicorp.consul.dns

/// The request, and without `transport` the response.
struct DNSExchange: ProtobufMessage, Sendable {
  enum Transport: Int {
    case tcp = 1
    case udp
  }

  /// `bytes`.
  struct Octets: ProtobufValue, Sendable {
    var bytes: [UInt8] = []

    func write(_ number: UInt32, _ writer: inout ProtobufWriter) {
      if !bytes.isEmpty { writer.encoded(number, bytes) }
    }

    mutating func read(_ reader: inout ProtobufReader) throws(ProtobufError) { bytes = Array(try reader.slice()) }
  }

  var message = Octets()
  var transport = 0

  static let layout = ProtobufLayout<Self> {
    $0.field(1, \.message)
    $0.field(2, \.transport)
  }
}
