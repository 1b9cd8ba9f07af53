import Model
import Testing

@testable import ProconsulCloudJoin
@testable import ProconsulOutbound

@Suite struct AWSProviderTests {
  private static let query = "provider=aws tag_key=role tag_value=server"
  private static let keys = "region=cn-north-1 access_key_id=AKID secret_access_key=secret"
  private static let instances = """
    <DescribeInstancesResponse><reservationSet><item><instancesSet>
      <item>
        <networkInterfaceSet><item>
          <privateIpAddress>10.0.9.9</privateIpAddress>
          <ipv6AddressesSet><item><ipv6Address>2001:db8::1</ipv6Address></item><item><ipv6Address>2001:db8::2</ipv6Address></item></ipv6AddressesSet>
        </item></networkInterfaceSet>
        <privateIpAddress>10.0.0.1</privateIpAddress><ipAddress>192.0.2.1</ipAddress>
      </item>
      <item><privateIpAddress>10.0.0.2</privateIpAddress></item>
      <item><privateIpAddress>exec=reboot</privateIpAddress></item>
    </instancesSet></item></reservationSet></DescribeInstancesResponse>
    """

  @Test(arguments: [
    ("private_v4", ["10.0.0.1", "10.0.0.2"]), ("public_v4", ["192.0.2.1"]),
    ("public_v6", ["2001:db8::1", "2001:db8::2"]),
    ("other", ["10.0.0.1", "10.0.0.2"]),
  ])
  func addressesAreOfTheWantedType(_ type: String, _ expected: [String]) async throws {
    let host = FakeHost { _ in (200, Self.instances) }
    #expect(try await host.addresses("\(Self.query) \(Self.keys) addr_type=\(type)") == expected)
    #expect(host.sent.map(\.request.url) == ["https://ec2.cn-north-1.amazonaws.com.cn/"])
  }

  @Test func aWebIdentityInAProfileIsExchangedThroughTheProxy() async throws {
    let host = FakeHost(
      variables: ["HOME": "/h", "AWS_EC2_METADATA_DISABLED": "true", "HTTPS_PROXY": "proxy.test:1"],
      files: [
        "/h/.aws/config": "[default]\nregion=eu-west-1\nrole_arn=r\nweb_identity_token_file=/t", "/t": "identity\n",
      ]
    ) { request in
      guard request.text.hasSuffix("WebIdentityToken=identity") else { return (200, Self.instances) }
      return (
        200, "<R><Credentials><AccessKeyId>ASIA</AccessKeyId><SecretAccessKey>s</SecretAccessKey></Credentials></R>"
      )
    }
    #expect(try await host.addresses(Self.query).count == 2)
    #expect(host.sent.map(\.proxy?.host) == ["proxy.test", "proxy.test"])
    #expect(host.sent.last?.request.header("Authorization").contains("ASIA/20261121/eu-west-1/ec2/") == true)
  }

  @Test func anErrorDoesNotRepeatTheSessionToken() async {
    let host = FakeHost(variables: [
      "AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b", "AWS_SESSION_TOKEN": "hu/sh",
    ]) { _ in
      (403, "<Response><Errors><Error><Code>Bad</Code><Message>hu/sh\nhu%2Fsh</Message></Error></Errors></Response>")
    }
    let error = await host.error("\(Self.query) region=r endpoint=http://a.test")
    #expect(
      error.hasPrefix("POST http://a.test/: status 403: Bad: hidden") && error.hasSuffix("hidden")
        && !error.contains("\n"))
  }

  @Test func withoutARegionTheErrorSaysWhatToAdd() async {
    #expect(await FakeHost(variables: ["AWS_EC2_METADATA_DISABLED": "true"]).error(Self.query).hasSuffix("add region="))
  }

  @Test func tasksAreListedInPagesAndDescribedInBatches() async throws {
    let host = FakeHost { request in
      let asked = try? Dynamic(json: request.body)
      if request.header("X-Amz-Target").hasSuffix(".ListTasks") {
        let isFirst = asked?["nextToken"] == nil
        let names = (isFirst ? 0..<100 : 100..<150).map { Dynamic.string("\($0)") }
        return (
          200, Dynamic.object(DynamicObject([("taskArns", .array(names)), ("nextToken", isFirst ? "2" : .null)])).json
        )
      }
      let tasks = (asked?.list("tasks") ?? []).compactMap(\.string).map { name in
        """
        {"desiredStatus": "\(name == "117" ? "STOPPED" : "RUNNING")", "tags": [{"key": "role", "value": "\(name.hasSuffix("17") ? "server" : "web")"}],
         "attachments": [{"details": [{"name": "subnetId", "value": "s"}, {"name": "privateIPv4Address", "value": "10.0.0.\(name)"}]}]}
        """
      }
      return (tasks.count <= 100 ? 200 : 400, #"{"tasks": [\#(tasks.joined(separator: ","))]}"#)
    }
    #expect(try await host.addresses("\(Self.query) \(Self.keys) service=ecs ecs_cluster=c") == ["10.0.0.17"])
    #expect(
      host.sent.map { $0.request.header("Content-Type") } == Array(repeating: "application/x-amz-json-1.1", count: 4))
  }
}
