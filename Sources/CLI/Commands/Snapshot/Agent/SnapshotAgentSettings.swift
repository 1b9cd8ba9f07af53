import Basics
import Model
import ProconsulSnapshotArchive

/// The `snapshot_agent` block of configuration files, with the names of Consul's snapshot agent.
struct SnapshotAgentSettings: Record {
  struct Schedule: Record {
    /// Zero saves one snapshot.
    var interval = GoDuration.hours(1)
    /// Zero keeps all.
    var retain = 30
    var isStale = false
    var service = "consul-snapshot"
    var deregisterAfter = GoDuration.hours(72)
    var lockKey = "consul-snapshot/lock"
    var maxFailures = 3
    var scratchPath = ""
    /// The time between restore drills; zero disables them.
    var drillInterval = GoDuration.zero

    static let schema = Schema<Schedule>("snapshot") {
      $0.field("interval", \.interval)
      $0.field("retain", \.retain)
      $0.field("stale", \.isStale)
      $0.field("service", \.service)
      $0.field("deregister_after", \.deregisterAfter)
      $0.field("lock_key", \.lockKey)
      $0.field("max_failures", \.maxFailures)
      $0.field("local_scratch_path", \.scratchPath)
      $0.field("drill_interval", \.drillInterval)
    }
  }

  struct Login: Record {
    var method = ""
    var bearerToken = Secret()
    var bearerTokenFile = ""
    var meta: [String: String] = [:]

    static let schema = Schema<Login>("login") {
      $0.field("auth_method", \.method)
      $0.field("bearer_token", \.bearerToken)
      $0.field("bearer_token_file", \.bearerTokenFile)
      $0.field("meta", \.meta)
    }
  }

  struct Log: Record {
    var level = "INFO"
    var usesSyslog = false
    var facility = "LOCAL0"

    static let schema = Schema<Log>("log") {
      $0.field("level", \.level)
      $0.field("enable_syslog", \.usesSyslog)
      $0.field("syslog_facility", \.facility)
    }
  }

  struct Folder: Record {
    var path = ""

    static let schema = Schema<Folder>("local_storage") { $0.field("path", \.path) }
  }

  struct Encryption: Record {
    var recipients: [String] = []
    var recipientsFile = ""
    /// The file with the private keys, which drills and restores need.
    var identityFile = ""

    static let schema = Schema<Encryption>("encryption") {
      $0.field("recipients", \.recipients)
      $0.field("recipients_file", \.recipientsFile)
      $0.field("identity_file", \.identityFile)
    }
  }

  struct Destinations: Record {
    var folders: [Folder] = []
    var buckets: [S3Settings] = []
    var azure: [AzureSettings] = []
    var google: [GoogleSettings] = []

    static let schema = Schema<Destinations>("backup_destinations") {
      $0.field("local_storage", \.folders)
      $0.field("aws_storage", \.buckets)
      $0.field("azure_blob_storage", \.azure)
      $0.field("google_storage", \.google)
    }
  }

  var address = ""
  var token = ""
  var datacenter = ""
  var authorityFile = ""
  var authorityDirectory = ""
  var certificateFile = ""
  var keyFile = ""
  var serverName = ""
  /// Unused: no licence is needed.
  var licenseFile = ""
  var metricsAddress = ""
  var login = Login()
  var log = Log()
  var schedule = Schedule()
  var folder = Folder()
  var bucket = S3Settings()
  var azure = AzureSettings()
  var google = GoogleSettings()
  var encryption = Encryption()
  var destinations = Destinations()

  static let schema = Schema<SnapshotAgentSettings>("snapshot_agent") {
    $0.field("http_addr", \.address)
    $0.field("token", \.token)
    $0.field("datacenter", \.datacenter)
    $0.field("ca_file", \.authorityFile)
    $0.field("ca_path", \.authorityDirectory)
    $0.field("cert_file", \.certificateFile)
    $0.field("key_file", \.keyFile)
    $0.field("tls_server_name", \.serverName)
    $0.field("license_path", \.licenseFile)
    $0.field("metrics_addr", \.metricsAddress)
    $0.field("login", \.login)
    $0.field("log", \.log)
    $0.field("snapshot", \.schedule)
    $0.field("local_storage", \.folder)
    $0.field("aws_storage", \.bucket)
    $0.field("azure_blob_storage", \.azure)
    $0.field("google_storage", \.google)
    $0.field("backup_destinations", \.destinations)
    $0.field("encryption", \.encryption)
  }

  /// - Parameters:
  ///   - layers: the blocks from the files, followed by the flags. Later values replace earlier ones.
  ///   - flags: the paths of the settings that flags have set. A default value in a file does not count as set,
  ///     because Consul's example configuration lists all defaults.
  ///   - warn: receives a warning about a setting that has no effect.
  static func merging(_ layers: [Dynamic], flags: Set<String> = [], warn: (String) -> Void = { _ in })
    throws(CommandFailure) -> SnapshotAgentSettings
  {
    func merged(_ old: Dynamic?, _ new: Dynamic) -> Dynamic {
      guard var members = old?.object, let added = new.object else { return new }
      for (name, value) in added { members[name] = merged(members[name], value) }
      return .object(members)
    }
    let settings: SnapshotAgentSettings
    do throws(DecodingError) {
      let context = DecodingContext(.configuration, refusesUnknown: true, path: "snapshot_agent")
      settings = try SnapshotAgentSettings(from: layers.reduce([:], merged), context)
    } catch {
      throw CommandFailure("Invalid configuration: \(error)")
    }
    if let problem = settings.problem {
      throw CommandFailure("Invalid configuration: \(problem)")
    }
    if let warning = settings.ineffective(flags) { warn(warning) }
    return settings
  }

  /// The configured S3 buckets. Blank blocks are ignored, because Consul's example configuration has one for each
  /// provider.
  var buckets: [S3Settings] { ([bucket] + destinations.buckets).filter { !$0.isBlank } }
  var containers: [AzureSettings] { ([azure] + destinations.azure).filter { !$0.isBlank } }
  var googleBuckets: [GoogleSettings] { ([google] + destinations.google).filter { $0 != GoogleSettings() } }

  /// Whether a bucket is configured outside `backup_destinations`. It takes the place of the top-level
  /// `local_storage`.
  private var hasTopLevelBucket: Bool { !(bucket.name + azure.container + google.name).isEmpty }

  /// The local directories that store archives. If no destination is configured, this is the working directory.
  var folders: [String] {
    let listed = destinations.folders.map(\.path)
    if !hasTopLevelBucket, !folder.path.isEmpty { return [folder.path] + listed }
    return listed.isEmpty && buckets.isEmpty && containers.isEmpty && googleBuckets.isEmpty ? ["."] : listed
  }

  func stores(variables: [String: String]) throws -> [any SnapshotStore] {
    var stores: [any SnapshotStore] = try folders.map { try ArchiveFolder(existing: $0) }
    stores += try buckets.map { try S3Bucket.store($0, variables: variables) }
    stores += try containers.map { try AzureContainer.store($0) }
    return stores + googleBuckets.map(GoogleBucket.store)
  }

  private var problem: String? {
    if let problem = (containers.compactMap(\.problem) + googleBuckets.compactMap(\.problem)).first { return problem }
    if schedule.drillInterval < .zero { return "drill_interval is negative" }
    if login.method.isEmpty ? login != Login() : login.bearerToken.isEmpty && login.bearerTokenFile.isEmpty {
      return "a login needs auth_method, and bearer_token or bearer_token_file"
    }
    if schedule.interval != .zero, schedule.interval < .seconds(1) { return "the interval must be 0, or at least 1s" }
    if schedule.retain < 0 { return "retain is negative; 0 keeps all snapshots" }
    if schedule.maxFailures < 1 { return "max_failures must be at least 1" }
    if schedule.lockKey.isEmpty || schedule.service.isEmpty { return "lock_key and service must not be empty" }
    if folders.contains("") { return "a local_storage has no path" }
    if buckets.contains(where: \.name.isEmpty) {
      return "an aws_storage has no s3_bucket"
    }
    if buckets.contains(where: { $0.role.isEmpty != $0.webIdentityTokenFile.isEmpty }) {
      return "role_arn and web_identity_token_file must be set together; to assume a role with access keys, use an "
        + "AWS profile"
    }
    if buckets.contains(where: { $0.accessKeyID.isEmpty != $0.secretAccessKey.isEmpty }) {
      return "access_key_id and secret_access_key must be set together"
    }
    return nil
  }

  /// A warning about the first setting that has no effect although the user may rely on it; nil if there is none.
  private func ineffective(_ flags: Set<String>) -> String? {
    if hasTopLevelBucket, flags.contains("local_storage.path") || !["", "."].contains(folder.path) {
      return "the local path has no effect when a bucket is configured: remove the path, or list both under "
        + "backup_destinations"
    }
    for bucket in buckets {
      let hasPrefix = flags.contains("aws_storage.s3_key_prefix") || bucket.keyPrefix != S3Settings().keyPrefix
      if !bucket.staticName.isEmpty, !bucket.keyPrefix.isEmpty, hasPrefix {
        let whole = (bucket.keyPrefix.split(separator: "/") + [bucket.staticName[...]]).joined(separator: "/")
        return
          "the key prefix has no effect with a static name, because the name is the whole key: remove the "
          + "prefix, and set the name to \(whole.goQuoted) to save under that prefix"
      }
      if !bucket.accessKeyID.isEmpty, !bucket.role.isEmpty {
        return "role_arn has no effect when access_key_id is set: remove one of them"
      }
      if bucket.accessKeyID.isEmpty, !bucket.sessionToken.isEmpty {
        return "session_token has no effect without access_key_id"
      }
      if bucket.role.isEmpty, !bucket.roleSession.isEmpty { return "role_session_name has no effect without role_arn" }
    }
    let hasRetain = schedule.retain > 0 && (flags.contains("snapshot.retain") || schedule.retain != Schedule().retain)
    if hasRetain, folders.isEmpty, containers.isEmpty, googleBuckets.isEmpty,
      buckets.allSatisfy({ !$0.staticName.isEmpty })
    {
      return
        "retain has no effect with a static name: remove it, and let a lifecycle rule of the bucket expire old versions"
    }
    return nil
  }
}
