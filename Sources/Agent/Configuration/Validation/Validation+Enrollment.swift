import Model
import ProconsulEnrollment

extension Validation {
  static func checkEnrollment(_ configuration: RuntimeConfiguration) throws(ConfigurationError) {
    let enrollment = configuration.enrollment
    guard (GoDuration.seconds(10)...GoDuration.hours(8760)).contains(enrollment.certificateLifetime) else {
      throw .invalid("enrollment.certificate_ttl must be between 10s and 8760h")
    }
    if !enrollment.backup.isEmpty, !enrollment.createsDatacenter {
      throw .invalid("-restore creates the first server of a recovered datacenter: add -server -init")
    }
    if !enrollment.backupIdentityFile.isEmpty, enrollment.backup.isEmpty {
      throw .invalid(
        "-age-identity-file only decrypts the snapshot given to -restore: add -restore, or remove -age-identity-file")
    }
    try checkCertificateNames(configuration)
    guard enrollment.createsDatacenter || enrollment.hasJoinToken else { return }
    let option = enrollment.createsDatacenter ? "-init" : "a join token"
    if configuration.isDevelopment { throw .invalid("\(option) needs a data directory: use -data-dir instead of -dev") }
    if configuration.autoEncrypt.tls || configuration.autoConfig.enabled {
      throw .invalid("\(option) provides the agent's certificate: remove auto_encrypt.tls and auto_config.enabled")
    }
    if !enrollment.joinToken.isEmpty, !enrollment.joinTokenFile.isEmpty {
      throw .invalid("a join token and a file with a join token are both set: remove one of them")
    }
    if enrollment.createsDatacenter { return try checkFirstServer(configuration) }
    if configuration.bootstrap || configuration.bootstrapExpect == 1 {
      throw .invalid(
        "a server with a join token joins an existing cluster: remove bootstrap and bootstrap_expect. To create a "
          + "datacenter with a single server, use -init instead of a token")
    }
  }

  private static func checkCertificateNames(_ configuration: RuntimeConfiguration) throws(ConfigurationError) {
    let names = configuration.enrollment.certificateNames
    guard names.count <= ExtraNames.countMax else {
      throw .invalid("enrollment.certificate_names has more than \(ExtraNames.countMax) entries")
    }
    // An enrolled machine may be a server without saying so in its configuration. The servers check its names.
    if configuration.isServer || configuration.enrollment.hasFile { return }
    for name in names {
      let domains = [configuration.dns.domain, configuration.dns.altDomain]
      guard let problem = ExtraNames.problem(forClient: name, domains: domains) else { continue }
      throw .invalid("enrollment.certificate_names: a client agent cannot have \(name), because \(problem)")
    }
  }

  private static func checkFirstServer(_ configuration: RuntimeConfiguration) throws(ConfigurationError) {
    guard configuration.isServer else { throw .invalid("-init creates the first server of a datacenter: add -server") }
    if configuration.enrollment.hasJoinToken {
      throw .invalid("-init creates a datacenter, and a join token joins an existing one: remove one of them")
    }
    if configuration.bootstrapExpect > 1 {
      throw .invalid("the server with -init starts alone, and the others join it later: remove bootstrap_expect")
    }
    if configuration.readReplica { throw .invalid("the server with -init has to vote: remove read_replica") }
    guard configuration.primaryDatacenter == configuration.datacenter else {
      throw .invalid(
        "-init creates a datacenter that is not federated: remove primary_datacenter, and use cluster peering")
    }
  }

  static func checkLocalSnapshots(_ configuration: RuntimeConfiguration) throws(ConfigurationError) {
    let snapshots = configuration.localSnapshots
    guard snapshots.retain > 0 else {
      throw .invalid(
        "local_snapshots.retain must be at least 1: to save no snapshots, set local_snapshots.interval to 0s")
    }
    guard snapshots.interval > .zero else { return }
    if snapshots.interval < .seconds(1) {
      throw .invalid("local_snapshots.interval must be at least 1s, or 0s for none")
    }
    if configuration.dataDirectory.isEmpty, snapshots.path.isEmpty {
      throw .invalid("local snapshots need a directory: set local_snapshots.path")
    }
  }
}
