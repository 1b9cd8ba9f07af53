import Model
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes

/// Serves the embedded web interface: its assets, and the same page for every other path.
enum BuiltInInterface {
  private static let policy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; "
    + "form-action 'none'; frame-ancestors 'none'"

  static func serve(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var head = ResponseHead(.ok, .html)
    head.isFromAPI = false
    head.headers = [
      ("Content-Security-Policy", policy), ("X-Content-Type-Options", "nosniff"), ("Referrer-Policy", "no-referrer"),
    ]
    // The page names its assets relative to itself, since a proxy may have put a prefix before every path.
    let parts = request.suffix.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
    let name = request.query.has("v") ? parts.last ?? "" : request.suffix
    guard let asset = api.settings.ui.assets[name] else {
      return exchange.text(head, page(api, firstPart: parts.first ?? ""))
    }
    head.contentType = .other(UserInterfaceFiles.contentType(name))
    head.headers.append(("Vary", "Accept-Encoding"))
    // Behind a load balancer, the page may have come from an agent of another release.
    if request.query["v"] == asset.version { head.headers.append(("Cache-Control", "max-age=31536000, immutable")) }
    if exchange.acceptsGzip { head.headers.append(("Content-Encoding", "gzip")) }
    exchange.bytes(head, asset.bytes(exchange.acceptsGzip))
  }

  /// - Parameter firstPart: of the path below the interface. The script finds the prefix by it.
  private static func page(_ api: API, firstPart: String) -> String {
    let settings = api.settings
    if settings.ui.assets.isEmpty { return document(head: "", body: absence) }
    func link(_ name: String) -> String {
      Redirect.escaped("\(name)?v=\(settings.ui.assets[name]?.version ?? "")")
    }
    let facts: KeyValuePairs = [
      "root": settings.uiPath, "first": firstPart, "datacenter": api.backend.datacenter, "node": api.nodeName,
      "version": api.control.version.human, "release": Release.productVersion, "acls": String(settings.aclEnabled),
      "intentions": settings.allowsIntentionsByDefault ? "allow" : "deny",
      "metrics": settings.ui.metricsProxy == nil ? "" : settings.ui.metricsProvider,
      "dashboard": settings.ui.serviceDashboard, "namespaces": String(settings.hasTenancy),
      "partition": settings.scope.partition,
    ]
    let attributes = facts.map { " data-\($0.key)=\"\(Redirect.escaped($0.value))\"" }.joined()
    return document(
      head: """
        <link rel="icon" href="\(link("icon.svg"))">
        <link rel="stylesheet" href="\(link("app.css"))">
        <script defer src="\(link("app.js"))"></script>
        """,
      body: "<div id=\"app\"\(attributes)></div><noscript>This interface needs JavaScript.</noscript>")
  }

  private static let absence = """
    <h1>This binary was built without the web interface</h1>
    <p>To get it, run <code>make build</code> on Debian, which installs esbuild and React.
    The API works without it: <a href="/v1/catalog/services">/v1/catalog/services</a>.</p>
    """

  private static func document(head: String, body: String) -> String {
    """
    <!DOCTYPE html>
    <html lang="en">
    <head>
    <meta charset="utf-8">
    <meta name="viewport" content="width=device-width, initial-scale=1">
    <title>Proconsul</title>
    \(head)
    </head>
    <body>\(body)</body>
    </html>

    """
  }
}

extension UISettings.Asset {
  /// The CRC and length from the gzip trailer (RFC 1952).
  fileprivate var version: String {
    String(bytes(true).suffix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }, radix: 36)
  }
}
