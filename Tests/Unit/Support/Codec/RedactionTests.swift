import Model
import Testing

@Suite struct RedactionTests {
  @Test(arguments: [
    ("https://ada:hush@example.com:8443/a?b=c", "https://ada:hidden@example.com:8443/a?b=c"),
    ("https://hush@example.com", "https://hidden@example.com"),
    ("http://ada:hu@sh@[::1]:80/", "http://ada:hidden@[::1]:80/"),
    ("http://ada:hu/s#h@example.com/", "http://ada:hidden@example.com/"),
    ("http://a/?x=1&access_token=hush&api-key=hush", "http://a/?x=1&access_token=hidden&api-key=hidden"),
    (#"Get "http://a:hush@b": via socks5://c:hush@d"#, #"Get "http://a:hidden@b": via socks5://c:hidden@d"#),
    ("http://example.com:80/@ada", "http://example.com:80/@ada"), ("http://[::1]/@ada", "http://[::1]/@ada"),
    ("ada@example.com", "ada@example.com"), ("://", "://"),
  ])
  func `URLs lose their credentials and nothing else`(text: String, shown: String) {
    #expect(Redaction.hidden(inURLs: text) == shown)
  }

  @Test(arguments: [
    ("provider=aws tag_key=a secret_access_key=hush", "provider=aws tag_key=a secret_access_key=hidden"),
    (#"provider=os password="hu \" sh" region=a"#, "provider=os password=hidden region=a"),
    ("provider=do\tapi_token = hu=sh==", "provider=do\tapi_token = hidden"),
    ("provider=os auth_url=https://a:hush@b", "provider=os auth_url=https://a:hidden@b"),
    ("[::1]:8301", "[::1]:8301"), ("=", "="),
  ])
  func `Addresses to join lose their credentials and nothing else`(text: String, shown: String) {
    #expect(Redaction.hidden(inJoinAddress: text) == shown)
  }
}
