import Model
import ProconsulJWTTestSupport
import ProconsulOutbound
import Testing

@testable import ProconsulAWS

/// The sources of AWS credentials. All services have loopback addresses, and a script answers for them.
@Suite struct AWSCredentialTests {
  private static let container = "http://127.91.3.1"
  private static let instance = "http://127.91.3.2"
  private static let sts = "http://127.91.3.3/"
  private static let metadata = instance + "/latest/meta-data/"

  private func sources(_ variables: [String: String], files: [String: String] = [:]) -> AWSCredentialSources {
    AWSCredentialSources(
      variables: variables.merging(["HOME": "/home/ada"]) { own, _ in own },
      addresses: .init(container: Self.container, instance: Self.instance, sts: Self.sts), now: TestIssuer.now
    ) { files[$0] }
  }

  private func found(
    _ variables: [String: String], files: [String: String] = [:], _ script: Script = Script()
  ) throws -> (keys: String, asked: [OutboundRequest]) {
    let sources = sources(variables, files: files)
    let (result, asked) = script.run(sources.signer(region: sources.region))
    let signer = try result.get()
    let keys = [signer.accessKeyID, signer.secretAccessKey.revealed, signer.sessionToken.revealed, signer.region]
    return (keys.joined(separator: " "), asked)
  }

  private func failure(
    _ variables: [String: String], files: [String: String] = [:], _ script: Script = Script()
  ) -> String {
    do {
      return "found \(try found(variables, files: files, script).keys)"
    } catch {
      return "\(error)"
    }
  }

  private static func role(_ key: String) -> String {
    "<AssumeRoleResponse xmlns=\"https://sts/doc\"><AssumeRoleResult><Credentials><AccessKeyId>\(key)</AccessKeyId>"
      + "<SecretAccessKey>s/3=</SecretAccessKey><SessionToken>t</SessionToken></Credentials></AssumeRoleResult>"
      + "</AssumeRoleResponse>"
  }

  private static func handedOut(_ key: String) -> String {
    #"{"Code":"Success","AccessKeyId":"\#(key)","SecretAccessKey":"s","Token":"t","Expiration":"2030-01-01T00:00:00Z"}"#
  }

  /// An EC2 instance with a role.
  private static var machine: Script {
    var script = Script()
    script.answer(.put, instance + "/latest/api/token", "token")
    script.answer(.get, metadata + "placement/region", "cn-north-1")
    script.answer(.get, metadata + "iam/security-credentials/", "web+1\n")
    script.answer(.get, metadata + "iam/security-credentials/web%2B1", handedOut("MACHINE"))
    return script
  }

  private static func form(_ request: OutboundRequest?) -> [String: String] {
    let pairs = FormEncoding.decode(String(decoding: request?.body ?? [], as: UTF8.self))
    return Dictionary(pairs.map { ($0.name, $0.value) }) { first, _ in first }
  }

  private static func header(_ name: String, _ request: OutboundRequest?) -> String? {
    request?.headers.first { $0.name == name }?.value
  }

  // MARK: Environment and files

  private static let files = [
    "/home/ada/.aws/credentials": """
    # of the company
    [default]
    aws_access_key_id = FILE ; mine
    aws_secret_access_key=a#b=

    [ops]\r
      aws_access_key_id = OPS
      aws_secret_access_key = o
      aws_session_token = a/b==
    """,
    "/home/ada/.aws/config": """
    [default]
    region = eu-west-1
    s3 =
      region = us-west-2
    aws_access_key_id = OLD
    [profile ops]
    region = us-gov-west-1
    [profile "of the team"]
    aws_access_key_id = TEAM
    aws_secret_access_key = t
    [sso-session ops]
    aws_access_key_id = NEVER
    """, "/elsewhere": "[default]\naws_access_key_id = ELSE\naws_secret_access_key = e",
  ]

  @Test(
    arguments: [
      ([:], "FILE a#b=  eu-west-1"), (["AWS_PROFILE": "ops"], "OPS o a/b== us-gov-west-1"),
      (["AWS_PROFILE": "ops", "AWS_REGION": "us-east-2"], "OPS o a/b== us-east-2"),
      (["AWS_DEFAULT_PROFILE": "of the team"], "TEAM t  us-east-1"),
      (["AWS_SHARED_CREDENTIALS_FILE": "/elsewhere", "AWS_DEFAULT_REGION": "eu-north-1"], "ELSE e  eu-north-1"),
      (
        ["AWS_ACCESS_KEY_ID": "ENV", "AWS_SECRET_ACCESS_KEY": "s", "AWS_SESSION_TOKEN": "t", "AWS_PROFILE": "ops"],
        "ENV s t us-gov-west-1"
      ), (["AWS_ACCESS_KEY_ID": "", "AWS_SECRET_ACCESS_KEY": "s"], "FILE a#b=  eu-west-1"),
    ] as [([String: String], String)])
  func `The environment comes first, then the profile that it names`(
    _ variables: [String: String], _ expected: String
  ) throws {
    let found = try found(variables, files: Self.files)
    #expect(found.keys == expected && found.asked.isEmpty)
  }

  @Test func `An unusable profile is reported, and no other credentials are used instead`() {
    func failure(_ profile: String, _ lines: String) -> String {
      let files = ["/home/ada/.aws/config": "[profile p]\n\(lines)\n[profile q]\nrole_arn = q\nsource_profile = p"]
      return self.failure(["AWS_PROFILE": profile], files: files, Self.machine)
    }
    #expect(failure("absent", "") == "the AWS profile \"absent\" does not exist")
    #expect(failure("p", "credential_process = /bin/x").contains("credential_process, which is not supported"))
    #expect(failure("p", "sso_session = x").contains("sso_session, which is not supported"))
    #expect(failure("p", "role_arn = r") == "the AWS profile \"p\" names no credentials for its role")
    #expect(failure("p", "role_arn = r\nsource_profile = x") == "the AWS profile \"x\" does not exist")
    #expect(failure("p", "role_arn = r\nsource_profile = q") == "the AWS profile \"p\" is its own source")
    #expect(failure("p", "role_arn = r\nsource_profile = q\nmfa_serial = m").contains("mfa_serial"))
    #expect(failure("q", "region = x") == "the AWS profile \"q\" names no credentials for its role")
  }

  // MARK: Roles

  @Test(
    arguments: [
      ("source_profile = ops", "OPS"), ("credential_source = Environment", nil),
      ("source_profile = app\naws_access_key_id = OWN\naws_secret_access_key = o", "OWN"),
      ("credential_source = Ec2InstanceMetadata", "MACHINE"), ("credential_source = EcsContainer", "TASK"),
    ] as [(String, String?)])
  func `A profile takes its role on with the credentials that it names`(_ source: String, _ key: String?) throws {
    let files = [
      "/home/ada/.aws/credentials": "[ops]\naws_access_key_id = OPS\naws_secret_access_key = o",
      "/home/ada/.aws/config": "[profile app]\nrole_arn = arn:aws:iam::1:role/app\nexternal_id = x\n\(source)",
    ]
    var script = Self.machine
    script.answer(.post, Self.sts, Self.role("ROLE"))
    script.answer(.get, Self.container + "/task", Self.handedOut("TASK"))
    let variables = [
      "AWS_PROFILE": "app", "AWS_REGION": "eu-west-1", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI": "/task",
    ]
    guard let key else {
      #expect(failure(variables, files: files, script).contains("names no credentials for its role"))
      return
    }
    let found = try found(variables, files: files, script)
    #expect(found.keys == "ROLE s/3= t eu-west-1")
    let request = found.asked.last
    let form = Self.form(request)
    #expect(form["Action"] == "AssumeRole" && form["RoleArn"] == "arn:aws:iam::1:role/app" && form["ExternalId"] == "x")
    #expect(Self.header("Authorization", request)?.contains("Credential=\(key)/20261121/eu-west-1/sts/") == true)
  }

  @Test func `A web identity token is exchanged for a role`() throws {
    var script = Script()
    script.answer(.post, Self.sts, Self.role("POD"))
    let variables = [
      "AWS_WEB_IDENTITY_TOKEN_FILE": "/token", "AWS_ROLE_ARN": "arn:aws:iam::1:role/pod", "AWS_REGION": "eu-west-1",
    ]
    let found = try found(variables, files: ["/token": "a.b.c\n"], script)
    #expect(found.keys == "POD s/3= t eu-west-1")
    let form = Self.form(found.asked.first)
    #expect(form["Action"] == "AssumeRoleWithWebIdentity" && form["WebIdentityToken"] == "a.b.c")
    #expect(form["RoleArn"] == "arn:aws:iam::1:role/pod" && Self.header("Authorization", found.asked.first) == nil)
    #expect(failure(variables, script) == "the web identity in /token cannot be read")

    var refusing = Script()
    refusing.answer(
      .post, Self.sts,
      "<ErrorResponse><Error><Code>AccessDenied</Code><Message>Not you</Message></Error></ErrorResponse>", status: 403)
    #expect(
      failure(variables, files: ["/token": "t"], refusing)
        == "cannot assume role arn:aws:iam::1:role/pod: AccessDenied: Not you")
  }

  // MARK: Containers and instances

  @Test func `ECS tasks and EKS pods use their configured endpoints`() throws {
    var script = Script()
    script.answer(.get, Self.container + "/v2/credentials/1", Self.handedOut("TASK"))
    script.answer(.get, "http://127.91.3.4/v1/credentials", Self.handedOut("POD"))
    let task = try found(["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI": "/v2/credentials/1"], script)
    #expect(task.keys == "TASK s t us-east-1" && Self.header("Authorization", task.asked.first) == nil)
    let variables = [
      "AWS_CONTAINER_CREDENTIALS_FULL_URI": "http://127.91.3.4/v1/credentials", "AWS_REGION": "eu-west-1",
      "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": "/token", "AWS_CONTAINER_AUTHORIZATION_TOKEN": "old",
    ]
    let pod = try found(variables, files: ["/token": "new\n"], script)
    #expect(pod.keys == "POD s t eu-west-1" && Self.header("Authorization", pod.asked.first) == "new")
  }

  @Test(
    arguments: [
      ("https://example.com/x", true), ("http://127.0.0.1:8080/x", true), ("http://localhost/x", true),
      ("http://[::1]:80/x", true), ("http://192.0.2.1/x", false), ("http://127.0.0.1.example.com/x", false),
      ("http://127.0.0.1@example.com/x", false), ("http://example.com/127.0.0.1", false), ("127.0.0.1", false),
    ])
  func `Credentials do not cross a network in the clear`(_ url: String, _ isPrivate: Bool) {
    #expect(AWSCredentialSources.isPrivate(url) == isPrivate)
  }

  @Test func `The instance metadata provides the role, and the region if none is configured`() throws {
    let alone = try found([:], Self.machine)
    #expect(alone.keys == "MACHINE s t cn-north-1")
    #expect(alone.asked.map(\.method) == [.put, .get, .get, .get])
    #expect(alone.asked.dropFirst().allSatisfy { Self.header("X-aws-ec2-metadata-token", $0) == "token" })
    let named = try found(["AWS_REGION": "eu-west-1"], Self.machine)
    #expect(named.keys == "MACHINE s t eu-west-1" && named.asked.count == 3)

    var bare = Self.machine
    bare.answers.removeAll { $0.url.hasSuffix("credentials/") }
    bare.answer(.get, Self.metadata + "iam/security-credentials/", "", status: 404)
    #expect(failure([:], bare) == "this EC2 instance has no IAM role")
  }

  @Test func `The error for missing credentials lists the searched sources`() {
    let nothing = "no AWS credentials in the environment or in the profile \"default\""
    #expect(failure(["AWS_EC2_METADATA_DISABLED": "true"], Self.machine) == nothing)
    #expect(
      failure([:])
        == "\(nothing), and this is not an EC2 instance: Put \"\(Self.instance)/latest/api/token\": connection refused")
  }

  // MARK: Throttling

  @Test(
    arguments: [
      (400, "Throttling", true), (400, "RequestLimitExceeded", true), (429, "", true), (503, "", true),
      (400, "RequestTimeout", true), (200, "InternalError", true), (400, "ValidationError", false),
      (403, "AccessDenied", false),
    ])
  func `What may work a moment later is asked again`(_ status: Int, _ code: String, _ isRetried: Bool) {
    let response = OutboundResponse(status: status, body: Array("<Error><Code>\(code)</Code></Error>".utf8))
    #expect((RetryRule.aws().decide(.success(response), attempts: 1, now: 0) != .finish) == isRetried)
  }

  /// The hosts are those that botocore resolves.
  @Test(
    arguments: [
      ("s3", "eu-west-1", "", "s3.eu-west-1.amazonaws.com"),
      ("s3", "us-east-1", "FIPS", "s3-fips.us-east-1.amazonaws.com"),
      ("s3", "us-east-1", "FIPS DUALSTACK", "s3-fips.dualstack.us-east-1.amazonaws.com"),
      ("sts", "us-east-1", "DUALSTACK", "sts.us-east-1.api.aws"),
      ("sts", "us-gov-west-1", "FIPS", "sts.us-gov-west-1.amazonaws.com"),
      ("ecs", "us-gov-west-1", "FIPS", "ecs-fips.us-gov-west-1.amazonaws.com"),
      ("acm-pca", "cn-north-1", "DUALSTACK", "acm-pca.cn-north-1.api.amazonwebservices.com.cn"),
    ])
  func `Variables choose the endpoints for FIPS and IPv6`(
    _ service: String, _ region: String, _ kinds: String, _ host: String
  ) {
    let variables = kinds.split(separator: " ").map { ("AWS_USE_\($0)_ENDPOINT", "true") }
    let endpoints = AWSEndpoints(variables: Dictionary(uniqueKeysWithValues: variables), profile: [:], services: [:])
    #expect(endpoints.url(of: service, in: region) == "https://\(host)/")
  }

  @Test(
    arguments: [
      ([:], "s3", "http://of-service/"), ([:], "sts", "http://of-profile/"),
      (["AWS_ENDPOINT_URL": "http://all"], "s3", "http://all/"),
      (["AWS_ENDPOINT_URL": "http://all", "AWS_ENDPOINT_URL_ACM_PCA": "http://own/"], "acm-pca", "http://own/"),
      (["AWS_IGNORE_CONFIGURED_ENDPOINT_URLS": "true"], "s3", "https://s3.r.amazonaws.com/"),
    ] as [([String: String], String, String)])
  func `Variables name an endpoint before the profile does`(
    _ variables: [String: String], _ service: String, _ url: String
  ) {
    let configuration = """
      [default]
      endpoint_url = http://of-profile
      services = own
      ca_bundle = /ca.pem
      [services own]
      s3 =
        endpoint_url = http://of-service
      """
    let sources = AWSCredentialSources(variables: variables, addresses: .standard(), now: Timestamp()) {
      $0.hasSuffix("config") ? configuration : nil
    }
    #expect(sources.endpoints.url(of: service, in: "r") == url && sources.endpoints.trust == .files(file: "/ca.pem"))
  }
}
