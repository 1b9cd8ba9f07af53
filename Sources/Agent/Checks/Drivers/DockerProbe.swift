import Basics
import Model
import NIOCore
import NIOHTTP1

/// Runs a program in a container through the Docker Engine API. Its exit code determines the status.
struct DockerProbe: Probe {
  private static let replyMax = 64 << 10

  let container: String
  let arguments: [String]
  /// The daemon: a path, `unix://…`, `tcp://…` or `http://…`.
  let daemon: String
  let timeout: GoDuration
  let outputLimit: Int
  let dialer: Dialer

  func run(on loop: any EventLoop, _ finish: @escaping Attempt.Finish) -> any CancellableRun {
    let attempt = Attempt(on: loop, timeout: timeout, finish)
    let timeout = timeout
    attempt.limit { .critical("Timed out (\(timeout)) running check") }
    create(attempt)
    return attempt
  }

  /// Creates the exec instance …
  private func create(_ attempt: Attempt) {
    let payload: Dynamic = [
      "AttachStdin": false, "AttachStdout": true, "AttachStderr": true, "Tty": false,
      "Cmd": .array(arguments.map { .string($0) }),
    ]
    send(attempt, "POST", "/containers/\(PercentEncoding.encode(container.utf8))/exec", payload, limit: Self.replyMax) {
      reply in
      let answer = try? Dynamic(json: reply.body.bytes)
      guard reply.status == 201, let execution = answer?["Id"]?.string, !execution.isEmpty else {
        return refused("create exec for container \(container)", reply, answer)
      }
      start(attempt, execution)
      return nil
    }
  }

  /// … starts it, reads its output until it ends …
  private func start(_ attempt: Attempt, _ execution: String) {
    let payload: Dynamic = ["Detach": false, "Tty": false]
    let path = "/exec/\(PercentEncoding.encode(execution.utf8))/start"
    send(attempt, "POST", path, payload, limit: outputLimit, isStream: true) { reply in
      guard reply.status == 200 || reply.status == 101 else {
        return refused("start exec in container \(container)", reply, try? Dynamic(json: reply.body.bytes))
      }
      inspect(attempt, execution, reply.body)
      return nil
    }
  }

  /// … and reads the exit code.
  private func inspect(_ attempt: Attempt, _ execution: String, _ output: TailBuffer) {
    send(attempt, "GET", "/exec/\(PercentEncoding.encode(execution.utf8))/json", nil, limit: Self.replyMax) { reply in
      let answer = try? Dynamic(json: reply.body.bytes)
      guard reply.status == 200, let code = answer?["ExitCode"]?.int else {
        return refused("inspect exec in container \(container)", reply, answer)
      }
      return .exited(Int(code), output: output.textWithLoss)
    }
  }

  private func refused(_ what: String, _ reply: HTTPReply, _ answer: Dynamic?) -> ProbeResult {
    .critical("Failed to \(what): \(answer?["message"]?.string ?? reply.statusText)")
  }

  /// - Parameter next: evaluates the reply; nil continues with another request.
  private func send(
    _ attempt: Attempt, _ method: String, _ path: String, _ payload: Dynamic?, limit: Int, isStream: Bool = false,
    _ next: @escaping @Sendable (HTTPReply) -> ProbeResult?
  ) {
    let endpoint: Endpoint
    do {
      endpoint = try Self.endpoint(daemon)
    } catch {
      return attempt.finish(.critical("Failed to reach Docker at \(daemon): \(error.text)"))
    }
    var request = HTTPRequest(method: method, target: path, headers: ["Host": "docker", "Connection": "close"])
    if let payload {
      request.body = Array(payload.json.utf8)
      request.headers.add(name: "Content-Type", value: "application/json")
      request.headers.add(name: "Content-Length", value: String(request.body.count))
    }
    let exchange = HTTPExchange(dialer: dialer, attempt: attempt, outputLimit: limit, isDockerStream: isStream)
    exchange.perform(request, endpoint, tls: nil) { result in
      switch result {
      case .failure(let error): attempt.finish(.critical("Failed to reach Docker at \(daemon): \(error.text)"))
      case .success(let reply): if let result = next(reply) { attempt.finish(result) }
      }
    }
  }

  static func endpoint(_ daemon: String) throws(NetworkFailure) -> Endpoint {
    if daemon.hasPrefix("/") { return .unix(path: daemon) }
    if daemon.hasPrefix("unix://") { return .unix(path: String(daemon.dropFirst(7))) }
    for scheme in ["tcp://", "http://"] where daemon.hasPrefix(scheme) {
      let hostPort = daemon.dropFirst(scheme.count).prefix { $0 != "/" }
      return .tcp(try HostPort(String(hostPort)))
    }
    throw NetworkFailure("unsupported address; give unix:///path or tcp://host:port")
  }
}
