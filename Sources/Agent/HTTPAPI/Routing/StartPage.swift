import ProconsulHTTPServer
import ProconsulRoutes

/// Responses outside the API: the redirect to the web interface, and unknown paths.
struct StartPage {
  private let api: API

  init(_ api: API) { self.api = api }

  func respond(_ head: RequestHead, _ memory: UnsafeRawBufferPointer) -> DirectResponse {
    let path = String(decoding: head.path.bytes(in: memory), as: UTF8.self)
    let settings = api.settings
    // Load balancers probe with `OPTIONS *`.
    if path == "*" { return plain(.ok, "") }
    if path == "/" {
      if settings.uiEnabled {
        return Redirect.respond(
          head.method, .movedPermanently, to: Redirect.location(settings.uiPath, from: head, memory))
      }
      return plain(
        .ok,
        "Consul Agent: the web interface is off. Start the agent with -ui or ui_config.enabled to serve it.")
    }
    if settings.uiEnabled, path == "/robots.txt" { return plain(.ok, "User-agent: *\nDisallow: /\n") }
    return notFound(path)
  }

  private func notFound(_ path: String) -> DirectResponse {
    var response = plain(
      .notFound,
      path.contains("/v1/")
        ? "Invalid URL path: the API has no such endpoint; check the spelling\n"
        : "Invalid URL path: nothing is served here; API paths begin with /v1/\n")
    response.head.headers = [("X-Content-Type-Options", "nosniff")]
    return response
  }

  private func plain(_ status: HTTPStatus, _ text: String) -> DirectResponse {
    var head = ResponseHead(status, .text)
    head.isFromAPI = false
    return DirectResponse(head: head, body: text)
  }
}
