import ConsulClient
import Model
import ProconsulHCL

/// The flags and files that make up `SnapshotAgentSettings`.
enum SnapshotAgentFlags {
  /// A flag that overrides a value in the `snapshot_agent` block.
  private struct Option: Sendable {
    let flag: Flag<String?>
    let path: [String]

    /// - Parameter placeholder: nil for a switch.
    init(_ name: String, _ path: String, _ placeholder: String? = "string", _ help: String) {
      flag = Flag(name: name, placeholder: placeholder, help: help, defaultValue: nil, shownDefault: nil) {
        text, value throws(FlagValueError) in value = text
      }
      self.path = path.split(separator: ".").map(String.init)
    }
  }

  private static let options = [
    Option(
      "interval", "snapshot.interval", "duration",
      "Time between snapshots, by default 1h. With 0, the command saves one snapshot and exits."),
    Option("retain", "snapshot.retain", "int", "Number of snapshots to keep, by default 30; 0 keeps all."),
    Option(
      "lock-key", "snapshot.lock_key", "string",
      "KV key of the lock that elects the instance that saves snapshots, by default consul-snapshot/lock."
    ),
    Option(
      "max-failures", "snapshot.max_failures", "int",
      "Number of consecutive failures after which an instance gives up the lock, by default 3."),
    Option(
      "service", "snapshot.service", "string",
      "Name of the service that each instance registers, by default consul-snapshot."),
    Option(
      "deregister-after", "snapshot.deregister_after", "duration",
      "How long the service of a dead instance stays registered, by default 72h."),
    Option(
      "drill-interval", "snapshot.drill_interval", "duration",
      "Time between restore drills, which test that the newest snapshots can be restored. Off by default."),
    Option(
      "local-scratch-path", "snapshot.local_scratch_path", "path",
      "Directory that holds a snapshot until it has been verified."),
    Option(
      "metrics-addr", "metrics_addr", "host:port", "Address at which to serve Prometheus metrics, under /metrics."),
    Option("log-level", "log.level", "string", "Log level: trace, debug, info, warn or error."),
    Option("syslog", "log.enable_syslog", nil, "Also log to syslog."),
    Option("syslog-facility", "log.syslog_facility", "string", "Facility for syslog, by default LOCAL0."),
    Option("login-auth-method", "login.auth_method", "string", "Auth method to log in with to get a token."),
    Option(
      "login-bearer-token", "login.bearer_token", "string",
      "Bearer token for -login-auth-method, unless you pass it in a file."),
    Option(
      "login-bearer-token-file", "login.bearer_token_file", "path", "File with the bearer token for -login-auth-method."
    ),
  ]
  private static let destinations = [
    Option(
      "local-path", "local_storage.path", "path",
      "Directory that stores the snapshots, by default the working directory."),
    Option(
      "aws-s3-bucket", "aws_storage.s3_bucket", "string",
      "S3 bucket that stores the snapshots, instead of a local directory."),
    Option("aws-s3-region", "aws_storage.s3_region", "string", "Region of the S3 bucket."),
    Option(
      "aws-s3-key-prefix", "aws_storage.s3_key_prefix", "string",
      "Key prefix for the snapshots in the S3 bucket, by default consul-snapshot."),
    Option(
      "aws-s3-endpoint", "aws_storage.s3_endpoint", "url",
      "URL of an S3-compatible store. Can also be set with AWS_S3_ENDPOINT."),
    Option(
      "aws-s3-force-path-style", "aws_storage.s3_force_path_style", nil,
      "Put the bucket name in the URL's path instead of its host name."),
    Option(
      "aws-s3-static-snapshot-name", "aws_storage.s3_static_snapshot_name", "string",
      "Save every snapshot under this one object key, without a prefix. Use it for buckets with versioning."),
    Option(
      "aws-s3-server-side-encryption", "aws_storage.s3_server_side_encryption", nil,
      "Use server-side encryption with a key that S3 manages."),
    Option("aws-s3-enable-kms", "aws_storage.s3_enable_kms", nil, "Use server-side encryption with a KMS key."),
    Option(
      "aws-s3-kms-key", "aws_storage.s3_kms_key", "string",
      "KMS key to encrypt with, instead of the account's default key."),
    Option(
      "aws-access-key-id", "aws_storage.access_key_id", "string",
      "AWS access key id. By default, credentials come from the same sources that the AWS tools use."
    ),
    Option(
      "aws-secret-access-key", "aws_storage.secret_access_key", "string", "Secret access key for -aws-access-key-id."),
    Option("aws-session-token", "aws_storage.session_token", "string", "Session token of temporary credentials."),
    Option("aws-role-arn", "aws_storage.role_arn", "string", "Role to assume with -aws-web-identity-token-file."),
    Option(
      "aws-role-session-name", "aws_storage.role_session_name", "string",
      "Session name to use when assuming -aws-role-arn."),
    Option(
      "aws-web-identity-token-file", "aws_storage.web_identity_token_file", "path",
      "File with the web identity token for -aws-role-arn."
    ),
    Option(
      "aws-sts-endpoint", "aws_storage.sts_endpoint", "url", "STS endpoint to use instead of the regional endpoint."),
    Option(
      "aws-iam-endpoint", "aws_storage.iam_endpoint", "url", "Has no effect, because no requests are sent to IAM."),
    Option("azure-blob-account-name", "azure_blob_storage.account_name", "string", "Storage account in Azure."),
    Option(
      "azure-blob-container-name", "azure_blob_storage.container_name", "string",
      "Azure container that stores the snapshots, instead of a local directory."),
    Option(
      "azure-blob-account-key", "azure_blob_storage.account_key", "string",
      "Key of the storage account. By default, a workload identity or managed identity is used."),
    Option(
      "azure-blob-environment", "azure_blob_storage.environment", "string",
      "Azure cloud of the storage account, by default AZUREPUBLICCLOUD."),
    Option("azure-blob-tenant-id", "azure_blob_storage.tenant_id", "string", "Tenant of the service principal."),
    Option(
      "azure-blob-service-principal-id", "azure_blob_storage.service_principal_id", "string",
      "Client id of a service principal or managed identity."),
    Option(
      "azure-blob-service-principal-secret", "azure_blob_storage.service_principal_secret", "string",
      "Secret of the service principal."),
    Option(
      "azure-blob-key-prefix", "azure_blob_storage.key_prefix", "string",
      "Name prefix for the snapshots in the Azure container."),
    Option(
      "azure-blob-endpoint", "azure_blob_storage.endpoint", "url",
      "URL of the storage account. Overrides the URL that -azure-blob-environment implies."),
    Option(
      "gcs-bucket", "google_storage.bucket", "string",
      "Google Cloud Storage bucket that stores the snapshots, instead of a local directory."),
    Option(
      "gcs-credentials-file", "google_storage.credentials_file", "path",
      "Google credentials file. By default, credentials come from the same sources that Google's tools use."),
    Option("gcs-key-prefix", "google_storage.key_prefix", "string", "Name prefix for the snapshots in -gcs-bucket."),
    Option(
      "gcs-endpoint", "google_storage.endpoint", "url",
      "Google Cloud Storage endpoint to use instead of the public endpoint."),
  ]
  private static let files = Flag.strings(
    "config-file", placeholder: "path", "HCL or JSON file with a snapshot_agent block. May be repeated.")
  private static let folders = Flag.strings(
    "config-dir", placeholder: "path",
    "Directory of .hcl and .json configuration files, which are read before -config-file. May be repeated.")
  private static let loginMeta = Flag.map(
    "login-meta", "Metadata for the token that the login creates. May be repeated.")

  /// The flags of the commands that only read archives.
  static var reading: [AnyFlag] { [files.any, folders.any, AgeFlags.identityFile.any] + destinations.map(\.flag.any) }
  static var all: [AnyFlag] { reading + AgeFlags.writing + [loginMeta.any] + options.map(\.flag.any) }

  static func namesDestination(_ invocation: Invocation) -> Bool {
    !(invocation[files] + invocation[folders]).isEmpty || destinations.contains { invocation[$0.flag] != nil }
  }

  static func settings(_ invocation: Invocation) throws -> SnapshotAgentSettings {
    let listed = try invocation[folders].flatMap { folder in
      try FileReader.list(folder).filter { $0.hasSuffix(".json") || $0.hasSuffix(".hcl") }.sorted().map {
        "\(folder)/\($0)"
      }
    }
    var layers = try (listed + invocation[files]).compactMap(block)
    if layers.isEmpty, !(invocation[folders] + invocation[files]).isEmpty {
      throw CommandFailure("None of the configuration files has a snapshot_agent block")
    }
    var given = (options + destinations).compactMap { option in
      invocation[option.flag].map { (option.path, Dynamic.string($0)) }
    }
    given += invocation[loginMeta].map { (["login", "meta", $0], .string($1)) }
    for (name, flag) in [("recipients_file", AgeFlags.recipientsFile), ("identity_file", AgeFlags.identityFile)]
    where !invocation[flag].isEmpty {
      given.append((["encryption", name], .string(invocation[flag])))
    }
    let recipients = invocation[AgeFlags.recipients]
    if !recipients.isEmpty { given.append((["encryption", "recipients"], .array(recipients.map(Dynamic.string)))) }
    if invocation[ClientFlags.stale] { given.append((["snapshot", "stale"], true)) }
    for (path, value) in given { layers.append(path.reversed().reduce(value) { .object(DynamicObject([($1, $0)])) }) }
    return try SnapshotAgentSettings.merging(layers, flags: Set(given.map { $0.0.joined(separator: ".") })) {
      invocation.console.warn($0)
    }
  }

  private static func block(in path: String) throws -> Dynamic? {
    let text = try FileReader.readText(path)
    do throws(HCLError) {
      return try HCL.parse(text).plain["snapshot_agent"]
    } catch {
      throw CommandFailure("Invalid configuration in \(path): \(error)")
    }
  }

}
