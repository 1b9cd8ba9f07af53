import Model
import ProconsulAgentConfiguration
import ProconsulCA
import ProconsulEnrollment
import TransportSecurity

/// The content of `enrollment.json`: who this machine is, and what it has got from the servers.
struct MachineCredentials: Record {
  /// What the first server still has to store in the state.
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
  /// "" for the default.
  var partition = ""
  var isServer = false
  /// Proves to the servers that this is the machine that has enrolled. It is on disk before they first hear of it.
  var secret = Secret()
  var joinTokenID = ""
  /// Nil until the servers have answered.
  var grant: Grant?
  /// The chain and its key, in PEM. A server signs a new certificate at each start instead.
  var certificate = ""
  var key = Secret()
  /// The settings with which a server has joined or created the datacenter. Its own configuration overrides them. A client agent
  /// follows the present settings of the servers instead.
  var serverDefaults: AutoConfigSettings?
  var founding: Founding?
  var isExpelled = false

  init() {}

  /// A machine with a new secret.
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

  // MARK: Configuration

  /// The settings that apply where the agent's own configuration sets none.
  var values: SettingValues {
    guard let grant else { return SettingValues() }
    var values = (isServer ? serverDefaults : grant.settings)?.values ?? SettingValues()
    values.place(node: node, partition: partition, datacenter: grant.datacenter, domain: grant.domain)
    values["server"] = .bool(isServer)
    if serverDefaults != nil { values["local_snapshots.interval"] = "1h" }
    guard grant.stage == .enforced else { return values }
    for option in ["verify_incoming", "verify_outgoing", "verify_server_hostname"] {
      values["tls.internal_rpc.\(option)"] = true
    }
    // A server that was removed on purpose is expelled, so its age need not keep it out.
    values["server_rejoin_age_max"] = "876000h"
    return values
  }

  /// How the configuration contradicts what the machine is enrolled as; nil if it does not.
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
    $0.field("Grant", \.grant)
    $0.field("Certificate", \.certificate)
    $0.field("Key", \.key)
    $0.field("ServerDefaults", \.serverDefaults)
    $0.field("Founding", \.founding)
    $0.field("Expelled", \.isExpelled)
  }
}

extension SettingValues {
  /// - Parameter node: "" leaves the name to the agent.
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
  /// A certificate with the requirements of the grant's stage.
  init(chain: String, key: Secret, _ grant: Grant) {
    self.init(
      chain: chain, key: key.revealed, authorities: grant.authorities + grant.otherAuthorities, domain: grant.domain)
    usesTLS = grant.usesTLS
    replacesFiles = grant.stage >= .presenting
    verifiesOutgoing = grant.stage >= .verifying
    verifiesIncoming = grant.stage == .enforced
  }
}
