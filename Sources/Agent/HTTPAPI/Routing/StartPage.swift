import ProconsulHTTPServer
import ProconsulRoutes

/// What lies outside the API: the way to the user interface, and paths that lead nowhere.
struct StartPage {
  private let api: API

  init(_ api: API) { self.api = api }

  func answer(_ head: RequestHead, path: String) -> DirectResponse {
    let settings = api.settings
    if path == "/" {
      if settings.uiEnabled { return Redirect.answer(head.method, .movedPermanently, to: settings.uiPath) }
      return plain(
        .ok,
        "Consul Agent: UI disabled. To enable, set ui_config.enabled=true in the agent configuration and restart.")
    }
    if settings.uiEnabled, path == "/robots.txt" { return plain(.ok, "User-agent: *\nDisallow: /\n") }
    return notFound(path)
  }

  private func notFound(_ path: String) -> DirectResponse {
    var answer = plain(
      .notFound,
      path.contains("/v1/")
        ? "Invalid URL path: not a recognized HTTP API endpoint\n"
        : "Invalid URL path: if attempting to use the HTTP API, ensure the path starts with '/v1/'\n")
    answer.head.headers = [("X-Content-Type-Options", "nosniff")]
    return answer
  }

  private func plain(_ status: HTTPStatus, _ text: String) -> DirectResponse {
    var head = ResponseHead(status, .text)
    head.isFromAPI = false
    return DirectResponse(head: head, body: text)
  }
}
