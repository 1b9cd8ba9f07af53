import ProconsulProcesses
import ConsulClient
import Model
import ProconsulAgent
import ProconsulSystem
import Subprocess

/// The Envoy binary on this machine.
struct EnvoyProgram {
  let path: String
  let version: EnvoyVersion

  /// - Parameter given: its path; empty to look for it in `PATH`.
  static func find(_ given: String, in environment: Environment) async throws -> EnvoyProgram {
    let folders = (environment["PATH"] ?? "").split(separator: ":")
    let candidates = given.isEmpty ? folders.map { "\($0)/envoy" } : [given]
    guard let path = given.isEmpty ? candidates.first(where: FileSystem.isExecutable) : given else {
      throw CommandFailure("Envoy is not in PATH: install it, or pass its path as -envoy-binary")
    }
    let output: String
    do {
      output =
        try await Subprocess.run(
          .file(path), arguments: ["--version"], input: .nullDevice(), output: .string(limit: 4096), error: .discarded
        ).standardOutput
    } catch {
      let isMissing = (error as? SubprocessError)?.code == .executableNotFound
      let reason = isMissing ? "fork/exec \(path): no such file or directory" : "\(error)"
      throw CommandFailure("Cannot determine Envoy's version: \(reason)")
    }
    guard let version = EnvoyVersion(output: output) else {
      throw CommandFailure(
        "Cannot determine Envoy's version: \(path) --version said \(output.goQuoted)")
    }
    return EnvoyProgram(path: path, version: version)
  }

  /// Rejects versions older than the agent supports. Newer ones are fine: Envoy keeps a deprecated field for a year, and
  /// warns about it. An agent that does not report its supported versions rejects old ones itself.
  func check(against client: ConsulClient) async throws(CommandFailure) {
    guard let description = try? await client.agent.describe() else { return }
    let supported = (description["xDS"]?["SupportedProxies"]?["envoy"]?.array ?? [])
      .compactMap { $0.string.flatMap { EnvoyVersion($0) } }
    guard let oldest = supported.min(), version.series.lexicographicallyPrecedes(oldest.series) else {
      return
    }
    throw CommandFailure(
      "Envoy \(version) is older than \(oldest), the oldest that the agent supports. Use -ignore-envoy-compatibility to "
        + "start it nevertheless.")
  }

  /// Nil for a release that is tested.
  var warning: String? {
    guard !version.isTested else { return nil }
    let tested = SupportedEnvoys.tested.joined(separator: ", ")
    return "Warning: \(Release.product) is tested with Envoy \(tested), not with \(version)."
  }

  /// The command line, including the program name.
  static func words(configuration path: String, options: [String]) -> [String] {
    // With hot restart, several Envoys on one host would mistake each other for their predecessor.
    let restartsHot = Self.isSet("--restart-epoch", in: options)
    // Connections admitted under outdated intentions close after their next response, instead of over Envoy's default drain
    // time of ten minutes.
    let drains = Self.isSet("--drain-strategy", in: options)
    return ["envoy", "--config-path", path] + (restartsHot ? [] : ["--disable-hot-restart"])
      + (drains ? [] : ["--drain-strategy", "immediate"]) + options
  }

  private static func isSet(_ name: String, in options: [String]) -> Bool {
    options.contains { $0 == name || $0.hasPrefix("\(name)=") }
  }

  func replaceThisProcess(_ configuration: Dynamic, options: [String]) throws -> Never {
    let file = try Self.file(with: configuration)
    defer { withExtendedLifetime(file) {} }
    let words = Self.words(configuration: "/dev/fd/\(file.descriptor)", options: options)
    do {
      try CurrentProcess.replace(by: path, words: words.map(\.wireBytes))
    } catch {
      throw CommandFailure("Couldn't start \(path): \(error.message)")
    }
  }

  /// Runs Envoy as a child process. Cancelling the task terminates Envoy.
  ///
  /// - Returns: Envoy's exit status, as a shell reports it.
  func runAsChild(_ configuration: Dynamic, options: [String]) async throws -> Int32 {
    // Subprocess passes only the standard descriptors to the child, so the configuration goes on standard input.
    let file = try Self.file(with: configuration)
    let program = ChildProgram([path] + Self.words(configuration: "/dev/fd/0", options: options).dropFirst())
    let status = try await explaining("Couldn't start \(path)") {
      try await program.run { configuration, began in
        try await Subprocess.run(
          configuration, input: .file(file), output: .currentStandardOutput, error: .currentStandardError
        ) { began($0.processIdentifier) }.terminationStatus
      }
    }
    return switch status {
    case .exited(let code): code
    case .signaled(let number): 128 + number
    }
  }

  /// A file that holds the configuration. The configuration contains a token, so it is not passed as an argument,
  /// which other users could read. Envoy inherits an in-memory file that is unlinked before anything is written to
  /// it.
  private static func file(with configuration: Dynamic) throws(CommandFailure) -> OpenFile {
    do throws(SystemError) {
      let file = try unnamedFile()
      try file.write(Array(configuration.json.utf8))
      try file.rewind()
      return file
    } catch {
      throw CommandFailure("Cannot pass the configuration to Envoy: \(error.message)")
    }
  }

  private static func unnamedFile() throws(SystemError) -> OpenFile {
    if let inMemory = try? OpenFile(unnamedAt: "/dev/shm/envoy-", isInherited: true) { return inMemory }
    return try OpenFile(unnamedAt: "/tmp/envoy-", isInherited: true)
  }
}
