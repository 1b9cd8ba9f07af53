import Basics
import ConsulClient
import Model
import NIOCore
import ProconsulACL
import ProconsulOutbound
import ProconsulProcesses
import ProconsulSystem
import Subprocess

/// An OIDC login: opens the provider's URL in the browser, which then sends the authorization code to a local listener.
package enum BrowserLogin {
  /// How long the user has to complete the login.
  private static let timeout = Duration.seconds(300)

  static func run(
    _ invocation: Invocation, method: String, listener address: String, meta: [String: String]
  ) async throws -> ACLToken {
    let listener = try CallbackListener(address)
    defer { listener.close() }
    let nonce = Identifier.random()
    let client = try invocation.quietClient()
    let url = try await explaining("Error logging in") {
      try await client.acl.beginLogin(
        authMethod: method, redirectURI: "http://\(address)/oidc/callback", clientNonce: nonce, meta: meta)
    }
    try show(url, invocation)
    let callback = try await listener.wait(timeout)
    return try await explaining("Error logging in") {
      try await client.acl.finishLogin(
        authMethod: method, state: callback.state, code: callback.code, clientNonce: nonce)
    }
  }

  /// Prints the URL and opens it with `$BROWSER` or the desktop's default.
  private static func show(_ url: String, _ invocation: Invocation) throws {
    let named = invocation.environment["BROWSER"] ?? ""
    let hasDesktop = ["DISPLAY", "WAYLAND_DISPLAY"].contains { invocation.environment[$0]?.isEmpty == false }
    let desktopOpener = hasDesktop ? "xdg-open" : nil
    let opener = SystemInterface.current == .darwin ? "open" : desktopOpener
    let program = named.isEmpty ? opener : named
    guard program != nil || OpenFile.standardOutput.isTerminal || OpenFile.standardError.isTerminal else {
      throw CommandFailure(
        "An OIDC login needs a browser: no desktop found, BROWSER is not set, and there is no terminal to show the URL")
    }
    invocation.console.err("Complete the login via your OIDC provider. Launching browser to:\n\n    \(url)\n")
    guard let program else { return }
    // Some browser commands return only when the browser is closed, so do not wait.
    Task {
      let result = try? await Subprocess.run(.command(program), arguments: [url], output: .discarded, error: .discarded)
      if result?.terminationStatus.isSuccess != true {
        invocation.console.err("Could not start the browser; please open the URL manually.")
      }
    }
  }
}

/// Listens on a local address for the redirect from the provider.
final class CallbackListener: Sendable {
  /// Maximum length of the request line in bytes.
  private static let lineMax = 16 << 10

  struct Callback: Sendable {
    var state: String
    var code: Secret
  }

  private let listener: Socket

  /// - Parameter address: `host:port`; the host must be this machine.
  init(_ address: String) throws {
    guard let (host, port) = HostAndPort.split(address) else {
      throw CommandFailure("Invalid address \(address.goQuoted) for the OIDC callback: expected HOST:PORT")
    }
    let name = host == "localhost" ? "127.0.0.1" : host
    guard name.hasPrefix("127.") || name == "0.0.0.0", let local = try? SocketAddress(ipAddress: name, port: Int(port))
    else {
      throw CommandFailure("Invalid address \(address.goQuoted) for the OIDC callback: use localhost")
    }
    do {
      listener = try Socket.open(.stream, family: .inet) { (socket) throws(SystemError) in
        socket.allowAddressReuse()
        try socket.bind(to: local)
        try socket.listen(backlog: 8)
      }
    } catch {
      throw CommandFailure("Error listening on \(address): \(error.reason)")
    }
  }

  func close() { listener.close() }

  /// Waits, on its own thread, for the first request with a code or an error from the provider.
  func wait(_ timeout: Duration) async throws -> Callback {
    try await SystemThread.run(name: "login") { try self.accept(until: .now + timeout) }
  }

  private func accept(until deadline: ContinuousClock.Instant) throws -> Callback {
    while true {
      guard listener.waitUntilReadable(deadline: deadline) else {
        throw CommandFailure("Error logging in: timed out waiting for the browser")
      }
      guard let connection = try? listener.accept() else { continue }
      defer { connection.close() }
      let soon = min(deadline, .now + .seconds(10))
      guard let target = Self.target(connection, until: soon) else { continue }
      if let callback = try Self.answer(connection, target) { return callback }
    }
  }

  /// The path and query of a request, `GET TARGET HTTP/1.1`; nil for anything else.
  private static func target(_ connection: Socket, until deadline: ContinuousClock.Instant) -> String? {
    var bytes: [UInt8] = []
    while !bytes.contains(0x0A) {
      guard bytes.count < lineMax, connection.waitUntilReadable(deadline: deadline),
        let more = try? connection.receive(upTo: 4096), !more.isEmpty
      else { return nil }
      bytes += more
    }
    let line = String(decoding: bytes.prefix { $0 != 0x0A }, as: UTF8.self)
    let words = line.split(separator: " ")
    return words.count >= 2 && words[0] == "GET" ? String(words[1]) : nil
  }

  /// Answers the browser; nil for other requests, such as icons.
  private static func answer(_ connection: Socket, _ target: String) throws -> Callback? {
    let parts = target.split(separator: "?", maxSplits: 1, omittingEmptySubsequences: false)
    guard parts[0] == "/oidc/callback", parts.count == 2 else {
      send(connection, "404 Not Found", "There is nothing here.")
      return nil
    }
    let query = Dictionary(
      FormEncoding.decode(String(parts[1])).map { ($0.name, $0.value) }, uniquingKeysWith: { first, _ in first })
    if let error = query["error"] {
      send(connection, "400 Bad Request", "The provider refused the login. You can close this window.")
      throw CommandFailure("Error logging in: rejected by the provider: \(query["error_description"] ?? error)")
    }
    guard let state = query["state"], let code = query["code"] else {
      send(connection, "400 Bad Request", "The URL has no authorization code.")
      return nil
    }
    send(connection, "200 OK", "The login is being completed. You can close this window.")
    return Callback(state: state, code: Secret(code))
  }

  private static func send(_ connection: Socket, _ status: String, _ text: String) {
    let page = "<!doctype html><meta charset=utf-8><title>Login</title><p>\(text)</p>\n"
    let head =
      "HTTP/1.1 \(status)\r\nContent-Type: text/html; charset=utf-8\r\nContent-Length: \(page.utf8.count)\r\n"
      + "Connection: close\r\n\r\n"
    try? connection.send(Array((head + page).utf8))
  }
}
