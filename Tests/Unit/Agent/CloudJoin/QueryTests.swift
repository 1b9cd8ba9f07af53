import ProconsulOutbound
import Testing

@testable import ProconsulCloudJoin

@Suite struct QueryTests {
  @Test(arguments: [
    ("a=b", "b"), ("  a = b\tc=d ", "b"), (#"a="x y=z""#, "x y=z"), (#""a"="\"\\\n\x41\u00e4""#, "\"\\\nAä"),
    (#"a="""#, ""), ("a=it's", "it's"), ("a=\u{301}b", "\u{301}b"),
  ])
  func valuesAreRead(_ text: String, _ value: String) throws { #expect(try QueryPairs(text)["a"] == value) }

  @Test(arguments: [
    ("provider=aws tag_key=a hush", "pair 3 has no ="), ("provider=aws password=", "pair 2 has no value"),
    ("provider=aws tag_key= password=hush", "the value of pair 2"),
    ("provider=aws password=hush==", "the value of pair 2"),
    (#"provider=aws password="hush"#, "no closing quote"), (#"provider=aws password="\hush""#, "invalid escape"),
    (#"provider=aws password="\x+1hush""#, "invalid escape"),
    ("provider=aws hush=1 hush=2", "pair 3 repeats the key of pair 2"),
    ("=hush", "pair 1 has no key"), ("password=hush", "add provider=NAME"),
    ("provider=HUSH", "this provider is not supported"),
    ("provider=mdns service=hush", "exec=PROGRAM"), ("exec= ", "names no program"),
    ("exec=KEY=hush find", "runs no shell"),
    ("provider=aws", "tag_key and tag_value are missing"), ("provider=aws tag_key=a", "belong together"),
    ("provider=aws tag_key=a tag_value=b service=eks", "choose one of ec2, ecs"),
    ("provider=aws tag_key=a tag_value=b region=a.test/", "region is invalid"),
    ("provider=aws tag_key=a tag_value=b endpoint=https://a.test/b", "has a path"),
    ("provider=hcloud endpoint=https://ada:hush@a.test", "endpoint is invalid"),
    ("provider=hcloud endpoint=a.test", "endpoint is invalid"),
    ("provider=gce project_name=p", "nothing selects"),
    ("provider=azure tag_name=a tag_value=b vm_scale_set=c", "either"),
    ("provider=k8s host_network=maybe", "true or false"), ("provider=k8s namespace=../a", "namespace is invalid"),
    ("provider=digitalocean tag_name=a", "api_token is missing"), ("provider=srv service=a", "domain is missing"),
    ("provider=srv service=a domain=b..c", "DNS name"),
    ("provider=srv service=a domain=b nameserver=c", "nameserver is invalid"),
  ])
  func invalidEntriesAreRefusedWithoutQuotingThem(_ text: String, _ reason: String) throws {
    let error = try #require(throws: DiscoveryError.self) { try JoinEntry(text) }
    #expect(error.description.contains(reason))
    #expect(!error.description.lowercased().contains("hush"))
    #expect(JoinEntry.redacted(text) == "hidden")
  }

  @Test(arguments: [
    ("10.0.0.1:8301", "10.0.0.1:8301"), ("exec=find --token hush provider=os", "exec=find hidden"),
    ("exec = find", "exec=find"),
    (
      #"provider = hcloud label_selector="a=b" "api_token"="hu sh""#,
      #"provider=hcloud label_selector="a=b" api_token=hidden"#
    ),
    (
      "provider=hcloud location=it's api_tokn=hush Hush=1",
      "provider=hcloud location=it's api_tokn=hidden hidden=hidden"
    ),
    (
      "provider=aws tag_key=a tag_value=b access_key_id=hush secret_access_key=hush session_token=hush",
      "provider=aws tag_key=a tag_value=b access_key_id=hidden secret_access_key=hidden session_token=hidden"
    ),
  ])
  func entriesAreShownWithoutSecrets(_ text: String, _ shown: String) { #expect(JoinEntry.redacted(text) == shown) }

  @Test(arguments: [
    ("colour=red", "the key colour is unknown"), ("addr_type=public", "private_v4 is used"),
    ("ecs_family=a", "without service=ecs"),
    ("access_key_id=a", "without both"), ("service=ecs addr_type=public_v4", "addr_type has no effect"),
  ])
  func whatHasNoEffectIsAWarning(_ pairs: String, _ warning: String) throws {
    let query = #"provider=aws tag_key=a tag_value=b region="""#
    #expect(try DiscoveryQuery(query).warnings.isEmpty)
    #expect(try DiscoveryQuery("\(query) \(pairs)").warnings.map { $0.contains(warning) } == [true])
  }

  @Test(
    arguments: [
      ("https://api.test", "", "secure"), ("http://api.test", "", "plain"), ("https://api.test", "*", nil),
      ("https://a.api.test", "x, API.test", nil), ("https://api.test", ".api.test", "secure"),
      ("https://myapi.test", "api.test", "secure"),
      ("https://api.test", "api.test:443", nil), ("https://api.test", "api.test:80", "secure"),
      ("https://10.1.2.3", "10.0.0.0/8", nil),
      ("https://[fd00::1]:6443", "fd00::1", nil), ("http://localhost:1", "", nil), ("http://127.0.0.2", "", nil),
      ("http://[fe80::1]", "", nil),
    ] as [(String, String, String?)])
  func theEnvironmentChoosesTheProxy(_ url: String, _ exceptions: String, _ proxy: String?) throws {
    let variables = ["HTTPS_PROXY": "http://secure:3128/", "http_proxy": "plain:3128", "no_proxy": exceptions]
    #expect(try OutboundRoute().proxy(for: url, variables)?.host == proxy)
  }

  @Test func anUnsupportedProxyIsNotBypassed() async {
    let host = FakeHost(variables: ["HTTPS_PROXY": "socks5://ada:hush@proxy.test"])
    let error = await host.error("provider=hcloud api_token=token")
    #expect(error.contains("HTTPS_PROXY is not a supported proxy") && !error.contains("hush") && host.sent.isEmpty)
  }
}
