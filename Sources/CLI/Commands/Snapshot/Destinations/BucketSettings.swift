import Basics
import Model

/// An `aws_storage` block.
struct S3Settings: Record {
  var accessKeyID = ""
  var secretAccessKey = ""
  var sessionToken = ""
  var role = ""
  var roleSession = ""
  var webIdentityTokenFile = ""
  var stsEndpoint = ""
  /// Accepted but unused, because no requests are sent to IAM.
  var iamEndpoint = ""
  var region = ""
  var name = ""
  var keyPrefix = "consul-snapshot"
  var endpoint = ""
  var isEncrypted = false
  var usesKMS = false
  var kmsKey = ""
  var staticName = ""
  var usesPathStyle = false

  static let schema = Schema<S3Settings>("aws_storage") {
    $0.field("access_key_id", \.accessKeyID)
    $0.field("secret_access_key", \.secretAccessKey)
    $0.field("session_token", \.sessionToken)
    $0.field("role_arn", \.role)
    $0.field("role_session_name", \.roleSession)
    $0.field("web_identity_token_file", \.webIdentityTokenFile)
    $0.field("sts_endpoint", \.stsEndpoint)
    $0.field("iam_endpoint", \.iamEndpoint)
    $0.field("s3_region", \.region)
    $0.field("s3_bucket", \.name)
    $0.field("s3_key_prefix", \.keyPrefix)
    $0.field("s3_endpoint", \.endpoint)
    $0.field("s3_server_side_encryption", \.isEncrypted)
    $0.field("s3_enable_kms", \.usesKMS)
    $0.field("s3_kms_key", \.kmsKey)
    $0.field("s3_static_snapshot_name", \.staticName)
    $0.field("s3_force_path_style", \.usesPathStyle)
  }

  /// Whether each value is empty or the default.
  var isBlank: Bool { self == S3Settings() || self == S3Settings(keyPrefix: "") }
}

/// An `azure_blob_storage` block.
struct AzureSettings: Record {
  /// The domain of Blob Storage and the host of Entra ID, by the name of the environment.
  static let clouds = [
    "AZUREPUBLICCLOUD": (storage: "core.windows.net", login: "login.microsoftonline.com"),
    "AZURECHINACLOUD": (storage: "core.chinacloudapi.cn", login: "login.chinacloudapi.cn"),
    "AZUREGERMANCLOUD": (storage: "core.cloudapi.de", login: "login.microsoftonline.de"),
    "AZUREUSGOVERNMENTCLOUD": (storage: "core.usgovcloudapi.net", login: "login.microsoftonline.us"),
  ]

  var account = ""
  var key = Secret()
  var container = ""
  var environment = "AZUREPUBLICCLOUD"
  var tenant = ""
  var principal = ""
  var principalSecret = Secret()
  var keyPrefix = ""
  var endpoint = ""

  static let schema = Schema<AzureSettings>("azure_blob_storage") {
    $0.field("account_name", \.account)
    $0.field("account_key", \.key)
    $0.field("container_name", \.container)
    $0.field("environment", \.environment)
    $0.field("tenant_id", \.tenant)
    $0.field("service_principal_id", \.principal)
    $0.field("service_principal_secret", \.principalSecret)
    $0.field("key_prefix", \.keyPrefix)
    $0.field("endpoint", \.endpoint)
  }

  /// Whether each value is empty or the default.
  var isBlank: Bool { self == AzureSettings() || self == AzureSettings(environment: "") }

  var problem: String? {
    if account.isEmpty || container.isEmpty { return "an azure_blob_storage needs account_name and container_name" }
    // The account name becomes part of the host name that receives the credentials, so it must be validated.
    if account.wholeMatch(of: #/[a-z0-9]{3,24}/#) == nil {
      return "account_name must consist of 3 to 24 lower-case letters and digits"
    }
    if !key.isEmpty, !(tenant + principal).isEmpty || !principalSecret.isEmpty {
      return "a service principal has no effect when account_key is set: remove one of them"
    }
    if !principalSecret.isEmpty, tenant.isEmpty || principal.isEmpty {
      return "service_principal_secret needs service_principal_id and tenant_id"
    }
    return endpointProblem(endpoint)
  }
}

/// A `google_storage` block.
struct GoogleSettings: Record {
  var name = ""
  var credentialsFile = ""
  var keyPrefix = ""
  var endpoint = ""

  static let schema = Schema<GoogleSettings>("google_storage") {
    $0.field("bucket", \.name)
    $0.field("credentials_file", \.credentialsFile)
    $0.field("key_prefix", \.keyPrefix)
    $0.field("endpoint", \.endpoint)
  }

  var problem: String? {
    if name.contains("/") { return "bucket must be only a name, without gs:// or a path; put the path in key_prefix" }
    return name.isEmpty ? "a google_storage has no bucket" : endpointProblem(endpoint)
  }
}

private func endpointProblem(_ url: String) -> String? {
  let isValid = WebAddress(url) != nil && !url.contains { "@?#".contains($0) }
  return url.isEmpty || isValid ? nil : "endpoint is not of the form https://HOST[:PORT][/PATH]"
}
