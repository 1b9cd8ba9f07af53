package import Model
import ProconsulACL
import ProconsulKernel

/// The request of an agent that joins with `auto_config` (wire/protobuf.md, `autoconf.AutoConfigRequest`).
package struct AutoConfigRequest: ProtobufMessage, Sendable, Equatable {
  package var datacenter = ""
  /// The agent's node name.
  package var node = ""
  package var segment = ""
  package var partition = ""
  /// The intro token: a JWT from an issuer that the servers trust.
  package var jwt = ""
  package var consulToken = ""
  /// PEM.
  package var csr = ""

  package init() {}

  package static let layout = ProtobufLayout<AutoConfigRequest> {
    $0.field(1, \.datacenter)
    $0.field(2, \.node)
    $0.field(4, \.segment)
    $0.field(5, \.jwt)
    $0.field(6, \.consulToken)
    $0.field(7, \.csr)
    $0.field(8, \.partition)
  }
}

/// The agent's initial settings and certificate.
package struct AutoConfigResponse: ProtobufMessage, Record {
  package var config = AutoConfigSettings()
  package var caRoots = CARoots()
  package var certificate: IssuedCertificate?
  /// The CAs of the servers' own certificates, in PEM.
  package var extraCACertificates: [String] = []

  package init() {}

  package static let schema = Schema<AutoConfigResponse>("autoconf.AutoConfigResponse") {
    $0.field("Config", \.config, number: 1)
    $0.field("CARoots", \.caRoots, number: 2)
    $0.field("Certificate", \.certificate, number: 3)
    $0.field("ExtraCACertificates", \.extraCACertificates, number: 4)
  }
  package static let layout = schema.message
}

/// The agent settings that the servers determine (`config.Config`).
package struct AutoConfigSettings: ProtobufMessage, Record {
  package struct ACL: ProtobufMessage, Record {
    package var enabled = false
    /// Durations as in configuration files; "" keeps the agent's own value.
    package var policyTTL = ""
    package var roleTTL = ""
    package var tokenTTL = ""
    package var downPolicy = ""
    package var defaultPolicy = ""
    package var enableKeyListPolicy = false
    package var tokens: Tokens?
    package var enableTokenPersistence = false

    package init() {}

    package static let schema = Schema<ACL>("config.ACL") {
      $0.field("Enabled", \.enabled, number: 1)
      $0.field("PolicyTTL", \.policyTTL, number: 2)
      $0.field("RoleTTL", \.roleTTL, number: 3)
      $0.field("TokenTTL", \.tokenTTL, number: 4)
      $0.field("DownPolicy", \.downPolicy, number: 5)
      $0.field("DefaultPolicy", \.defaultPolicy, number: 6)
      $0.field("EnableKeyListPolicy", \.enableKeyListPolicy, number: 7)
      $0.field("Tokens", \.tokens, number: 8)
      $0.field("EnableTokenPersistence", \.enableTokenPersistence, number: 10)
    }
    package static let layout = schema.message
  }

  package struct Tokens: ProtobufMessage, Record {
    package var initialManagement = ""
    package var replication = ""
    package var agentRecovery = ""
    package var `default` = ""
    package var agent = ""

    package init() {}

    package static let schema = Schema<Tokens>("config.ACLTokens") {
      $0.field("InitialManagement", \.initialManagement, aliases: ["Master"])
      $0.message.field(1, \.initialManagement)
      $0.field("Replication", \.replication, number: 2)
      $0.field("AgentRecovery", \.agentRecovery, aliases: ["AgentMaster"])
      $0.message.field(3, \.agentRecovery)
      $0.field("Default", \.default, number: 4)
      $0.field("Agent", \.agent, number: 5)
    }
    package static let layout = schema.message
  }

  package struct Gossip: ProtobufMessage, Record {
    package var encryption: Encryption?
    package var retryJoinLAN: [String] = []

    package init() {}

    package static let schema = Schema<Gossip>("config.Gossip") {
      $0.field("Encryption", \.encryption, number: 1)
      $0.field("RetryJoinLAN", \.retryJoinLAN, number: 2)
    }
    package static let layout = schema.message
  }

  package struct Encryption: ProtobufMessage, Record {
    /// Base64.
    package var key = ""
    package var verifyIncoming = false
    package var verifyOutgoing = false

    package init() {}

    package static let schema = Schema<Encryption>("config.GossipEncryption") {
      $0.field("Key", \.key, number: 1)
      $0.field("VerifyIncoming", \.verifyIncoming, number: 2)
      $0.field("VerifyOutgoing", \.verifyOutgoing, number: 3)
    }
    package static let layout = schema.message
  }

  package struct TLS: ProtobufMessage, Record {
    package var verifyOutgoing = false
    package var verifyServerHostname = false
    /// Names, separated by commas.
    package var cipherSuites = ""
    /// `tls10` to `tls13`.
    package var minVersion = ""

    package init() {}

    package static let schema = Schema<TLS>("config.TLS") {
      $0.field("VerifyOutgoing", \.verifyOutgoing, number: 1)
      $0.field("VerifyServerHostname", \.verifyServerHostname, number: 2)
      $0.field("CipherSuites", \.cipherSuites, number: 3)
      $0.field("MinVersion", \.minVersion, number: 4)
    }
    package static let layout = schema.message
  }

  package var datacenter = ""
  package var primaryDatacenter = ""
  package var nodeName = ""
  package var segmentName = ""
  package var partition = ""
  package var acl: ACL?
  package var gossip: Gossip?
  package var tls: TLS?
  /// The setting `tenancy.enabled`. Consul has no such field, and skips its field number.
  package var hasTenancy = false

  package init() {}

  package static let schema = Schema<AutoConfigSettings>("config.Config") {
    $0.field("Datacenter", \.datacenter, number: 1)
    $0.field("PrimaryDatacenter", \.primaryDatacenter, number: 2)
    $0.field("NodeName", \.nodeName, number: 3)
    $0.field("SegmentName", \.segmentName, number: 4)
    $0.field("Partition", \.partition, number: 9)
    $0.field("ACL", \.acl, number: 5)
    $0.field("Gossip", \.gossip, number: 7)
    $0.field("TLS", \.tls, number: 8)
    $0.field("Tenancy", \.hasTenancy, .omitEmpty, number: 1001)
  }
  package static let layout = schema.message
}

// MARK: On the wire

/// A protobuf message as the argument of an RPC: one string that holds its bytes (wire/rpc.md, section 2.4).
package struct AutoConfigCall: RPCWriteRequest {
  package var message = AutoConfigRequest()

  package init() {}
  package init(_ message: AutoConfigRequest) { self.message = message }

  package var datacenter: String {
    get { message.datacenter }
    set { message.datacenter = newValue }
  }

  package var token: String {
    get { message.consulToken }
    set { message.consulToken = newValue }
  }

  package static let schema = Schema<AutoConfigCall>("autoconf.AutoConfigRequest") { _ in }

  package func encode(_ writer: inout MessagePackWriter) { writer.binary(message.protobuf()) }
  package init(from reader: inout MessagePackReader) throws(MessagePackError) { message = try .init(embedded: &reader) }
}

/// A protobuf message as the response of an RPC.
package struct AutoConfigReply: Record {
  package var message = AutoConfigResponse()

  package init() {}
  package init(_ message: AutoConfigResponse) { self.message = message }

  package static let schema = Schema<AutoConfigReply>("autoconf.AutoConfigResponse") { _ in }

  package func encode(_ writer: inout MessagePackWriter) { writer.binary(message.protobuf()) }
  package init(from reader: inout MessagePackReader) throws(MessagePackError) { message = try .init(embedded: &reader) }
}

extension ProtobufMessage {
  fileprivate init(embedded reader: inout MessagePackReader) throws(MessagePackError) {
    let start = reader.offset
    let bytes = try reader.rawString()
    do throws(ProtobufError) {
      try self.init(protobuf: bytes)
    } catch {
      throw .mismatch(expected: "protobuf message, but: \(error)", found: bytes.first ?? 0, offset: start)
    }
  }
}
