import ConsulClient
import Logging
import Model
import NIOCore
import ProconsulAgentConfiguration
import ProconsulProcesses
import Subprocess
import Synchronization

/// Runs the commands of `consul exec` on this machine, if `disable_remote_exec = false`.
///
/// It uses the agent's own HTTP API, like any client.
final class RemoteExecutor: Sendable {
  /// Bytes of output per key, and how often output is written.
  private static let pieceSize = 4096
  private static let writePause = Duration.milliseconds(500)
  /// The maximum number of keys with output: every one goes through Raft.
  private static let pieceMax = 1024

  private let client: ConsulClient
  private let node: String
  /// The agent's own token, which may change.
  private let token: @Sendable () -> String
  private let logger: Logger
  private struct Running {
    var tasks: [UInt64: Task<Void, Never>] = [:]
    var last: UInt64 = 0
  }

  private let running = Mutex(Running())

  init(client: ConsulClient, node: String, token: @escaping @Sendable () -> String, logger: Logger) {
    self.client = client
    self.node = node
    self.token = token
    self.logger = logger
  }

  /// Handles a remote exec event.
  func take(_ event: UserEvent) {
    guard let place = RemoteJob.Place(payload: event.payload.bytes) else {
      return logger.warning("remote exec: invalid event", metadata: ["id": "\(event.id)"])
    }
    running.withLock { running in
      running.last &+= 1
      let number = running.last
      running.tasks[number] = Task {
        do {
          try await self.run(place)
        } catch {
          self.logger.error("remote exec failed", metadata: ["session": "\(place.session)", "error": "\(error)"])
        }
        self.running.withLock { _ = $0.tasks.removeValue(forKey: number) }
      }
    }
  }

  /// Terminates all commands.
  func stop() async {
    let tasks = running.withLock { running in
      defer { running.tasks = [:] }
      return Array(running.tasks.values)
    }
    for task in tasks { task.cancel() }
    for task in tasks { await task.value }
    await client.shutdown()
  }

  private var options: QueryOptions {
    var options = QueryOptions()
    let token = token()
    options.token = token.isEmpty ? nil : token
    return options
  }

  private func run(_ place: RemoteJob.Place) async throws {
    guard let pair = try await client.kv.get(place.job, options).value else {
      return logger.warning("remote exec: job not found", metadata: ["session": "\(place.session)"])
    }
    let job = try RemoteJob(pair.value)
    guard try await put(place.ack(node), [], place) else {
      return logger.warning("remote exec: session not found", metadata: ["session": "\(place.session)"])
    }
    logger.info("remote exec", metadata: ["session": "\(place.session)", "command": "\(job.command)"])
    let output = OutputBuffer(limit: Self.pieceSize)
    let code = try await withThrowingTaskGroup(of: Int?.self) { group in
      group.addTask { try await self.execute(job, into: output) }
      group.addTask {
        try await self.write(output, place, heartbeat: job.wait.duration / 2)
        return nil
      }
      var code = 0
      while let result = try await group.next() {
        guard let result else { continue }
        code = result
        output.end()
      }
      return code
    }
    _ = try await put(place.exit(node), Array("\(code)".utf8), place)
  }

  /// Writes output as it arrives, and heartbeats while there is none.
  private func write(_ output: OutputBuffer, _ place: RemoteJob.Place, heartbeat: Duration) async throws {
    var number = 0
    var lastSign = ContinuousClock.now
    while true {
      let (pieces, isOver) = output.take()
      for piece in pieces where number < Self.pieceMax {
        _ = try await put(place.output(node, number), piece, place)
        number += 1
        lastSign = .now
      }
      if isOver { return }
      if ContinuousClock.now - lastSign >= heartbeat, number < Self.pieceMax {
        _ = try await put(place.output(node, number), [], place)
        number += 1
        lastSign = .now
      }
      try await Task.sleep(for: min(Self.writePause, max(heartbeat / 2, .milliseconds(20))))
    }
  }

  private func put(_ key: String, _ value: [UInt8], _ place: RemoteJob.Place) async throws -> Bool {
    try await client.kv.put(KVPair(key: key, value: value), if: .acquire(session: place.session), options)
  }

  private func execute(_ job: RemoteJob, into output: OutputBuffer) async throws -> Int {
    let shell = Environment["SHELL"] ?? "/bin/sh"
    var words = job.arguments
    if !job.command.isEmpty { words = [shell, "-c", job.command] }
    if !job.script.isEmpty { words = [shell, "-s"] }
    guard !words.isEmpty else { return 0 }
    do {
      switch try await ChildProgram(words).run(input: job.script, output: output.add) {
      case .exited(let code): return Int(code)
      case .signaled(let number): return 128 + Int(number)
      }
    } catch let error as SubprocessError {
      Array("\(words[0]): \(error)\n".utf8).withUnsafeBytes { output.add($0) }
      return 127
    }
  }
}

/// Buffers output between the program and the keys it is written to.
private final class OutputBuffer: Sendable {
  private struct State {
    var bytes: [UInt8] = []
    var isOver = false
  }

  private let limit: Int
  private let state = Mutex(State())

  init(limit: Int) { self.limit = limit }

  @Sendable func add(_ bytes: UnsafeRawBufferPointer) { state.withLock { $0.bytes += bytes } }

  func end() { state.withLock { $0.isOver = true } }

  func take() -> (pieces: [[UInt8]], isOver: Bool) {
    let (bytes, isOver) = state.withLock { state in
      defer { state.bytes = [] }
      return (state.bytes, state.isOver)
    }
    let pieces = stride(from: 0, to: bytes.count, by: limit).map { Array(bytes[$0..<min($0 + limit, bytes.count)]) }
    return (pieces, isOver)
  }
}
