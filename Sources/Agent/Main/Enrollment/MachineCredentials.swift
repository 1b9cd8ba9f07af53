import Basics
import Model
import ProconsulAgentConfiguration
import ProconsulCA
import ProconsulEnrollment
import TransportSecurity

/// The content of `enrollment.json`: this machine's identity, and the credentials that it has received from the
/// servers.
struct MachineCredentials: Record {
  /// The data that the first server still has to store in the state.
  struct Founding: Record {
    var datacenter = EnrolledDatacenter()
    var managementToken = Secret()
    /// The snapshot to restore first; "" for a new datacenter.
    var backup = ""

    static let schema = Schema<Founding>("Founding") {
      $0.field("Datacenter", \.datacenter)
      $0.field("ManagementToken", \.managementToken)
      $0.field("Backup", \.backup)
    }
  }

  var node = ""
  /// The machine's partition; "" for the default partition.
  var partition = ""
  var isServer = false
  /// The secret that proves to the servers that this is the machine that enrolled. It is written to disk before it is
  /// first sent.
  var secret = Secret()
  var joinTokenID = ""
  /// The node ID with which the agent last ran; "" if it has not run yet.
  var nodeID = ""
  /// The grant from the servers; nil until they have responded.
  var grant: Grant?
  /// The certificate chain and its key are in PEM. Servers sign a new certificate at each start instead.
  var certificate = ""
  var key = Secret()
  /// The settings with which a server joined or created the datacenter. The server's own configuration overrides them.
  /// A client agent uses the servers' current settings instead.
  var serverDefaults: AutoConfigSettings?
  var founding: Founding?
  /// Set while a server is provisional: its grant has only the keys of this token, and no datacenter has enrolled it yet.
  var foundingToken: FoundingToken?
  /// Why the certificate lacks some of the configured names.
  var refusedNames: [String] = []
  var isExpelled = false

  init() {}

  /// Creates the credentials of a new machine, with a new secret.
  init(_ configuration: RuntimeConfiguration) {
    node = configuration.nodeName
    partition = configuration.scope.partitionOrEmpty
    isServer = configuration.isServer
    secret = .randomKey()
  }

  func machine(nodeID: String) -> Machine {
    var machine = Machine()
    machine.node = node
    machine.partition = partition
    machine.nodeID = nodeID
    machine.isServer = isServer
    machine.secretHash = secret.digest
    return machine
  }

  /// Whether `bootstrap_expect` applies. A server that has enrolled with a token belongs to a cluster already, even while
  /// it sees only other new servers.
  var mayBootstrap: Bool {
    foundingToken.map { WallClock.now() < $0.deadline } ?? (grant == nil || joinTokenID.isEmpty)
  }

  // MARK: Configuration

  /// The settings that apply where the agent's own configuration sets none.
  var values: SettingValues {
    guard let grant else { return SettingValues() }
    var values = (isServer ? serverDefaults : grant.settings)?.values ?? SettingValues()
    values.place(node: node, partition: partition, datacenter: grant.datacenter, domain: grant.domain)
    values["server"] = .bool(isServer)
    if serverDefaults != nil { values["local_snapshots.interval"] = "1h" }
    // The leader prunes only the machines that it knows. This also covers one that has returned after it was forgotten.
    if grant.isEphemeral { values["advertise_reconnect_timeout"] = .string(grant.forgetAfter.description) }
    guard grant.stage == .enforced else { return values }
    for option in ["verify_incoming", "verify_outgoing", "verify_server_hostname"] {
      values["tls.internal_rpc.\(option)"] = true
    }
    // A server that is removed on purpose is expelled, so there is no need to reject servers by age.
    values["server_rejoin_age_max"] = "876000h"
    return values
  }

  /// Describes how the configuration contradicts the machine's enrolled identity; nil if they agree.
  func difference(from configuration: RuntimeConfiguration) -> String? {
    if isServer != configuration.isServer { return isServer ? "a server" : "a client agent" }
    if node != configuration.nodeName { return "the node \(node)" }
    if Scope(partition: partition) != configuration.scope {
      return "a member of the partition \(Scope(partition: partition).partition)"
    }
    if let grant, grant.datacenter != configuration.datacenter {
      return "a member of the datacenter \(grant.datacenter)"
    }
    return nil
  }

  static let schema = Schema<MachineCredentials>("MachineCredentials") {
    $0.field("Node", \.node)
    $0.field("Partition", \.partition)
    $0.field("Server", \.isServer)
    $0.field("Secret", \.secret)
    $0.field("JoinTokenID", \.joinTokenID)
    $0.field("NodeID", \.nodeID, .omitEmpty)
    $0.field("Grant", \.grant)
    $0.field("Certificate", \.certificate)
    $0.field("Key", \.key)
    $0.field("ServerDefaults", \.serverDefaults)
    $0.field("Founding", \.founding)
    $0.field("FoundingToken", \.foundingToken, .omitEmpty)
    $0.field("RefusedNames", \.refusedNames, .omitEmpty)
    $0.field("Expelled", \.isExpelled)
  }
}

extension SettingValues {
  /// - Parameter node: the node name; "" lets the agent choose it.
  mutating func place(node: String, partition: String, datacenter: String, domain: String) {
    self["datacenter"] = .string(datacenter)
    self["domain"] = .string(domain + ".")
    if !node.isEmpty { self["node_name"] = .string(node) }
    guard !partition.isEmpty else { return }
    self["partition"] = .string(partition)
    self["tenancy.enabled"] = true
  }
}

extension EnrolledCertificate {
  /// Combines a certificate with the TLS requirements of the grant's stage.
  init(chain: String, key: Secret, _ grant: Grant) {
    self.init(
      chain: chain, key: key.revealed, authorities: grant.authorities + grant.otherAuthorities, domain: grant.domain)
    usesTLS = grant.usesTLS
    replacesFiles = grant.stage >= .presenting
    verifiesOutgoing = grant.stage >= .verifying
    verifiesIncoming = grant.stage == .enforced
  }
}
