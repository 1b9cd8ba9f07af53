import ConsulClient
import Glibc
import Model
import ProconsulAgent
import Subprocess
import SystemPackage

/// The Envoy of this machine.
struct EnvoyProgram {
  let path: String
  let version: EnvoyVersion

  /// - Parameter given: its path; empty to look for it in `PATH`.
  static func find(_ given: String, in environment: Environment) async throws -> EnvoyProgram {
    let folders = (environment["PATH"] ?? "").split(separator: ":")
    let candidates = given.isEmpty ? folders.map { "\($0)/envoy" } : [given]
    guard let path = given.isEmpty ? candidates.first(where: { access($0, X_OK) == 0 }) : given else {
      throw CommandFailure("Envoy is not in PATH: install it, or pass its path as -envoy-binary")
    }
    let output: String
    do {
      output =
        try await Subprocess.run(
          .path(FilePath(path)), arguments: ["--version"], output: .string(limit: 4096), error: .discarded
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

  /// Newer ones than the agent knows are fine: Envoy keeps a field for a year after it was deprecated, and says so. An agent that
  /// does not tell what it supports refuses old ones itself.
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

  /// The words of the command line, its own name included.
  static func words(configuration path: String, options: [String]) -> [String] {
    // Several Envoys on one host would take each other for their predecessor.
    let restartsHot = Self.isSet("--restart-epoch", in: options)
    // Connections that were let in by former intentions end with their next answer, and not within the ten minutes over which
    // Envoy would spread that.
    let drains = Self.isSet("--drain-strategy", in: options)
    return ["envoy", "--config-path", path] + (restartsHot ? [] : ["--disable-hot-restart"])
      + (drains ? [] : ["--drain-strategy", "immediate"]) + options
  }

  private static func isSet(_ name: String, in options: [String]) -> Bool {
    options.contains { $0 == name || $0.hasPrefix("\(name)=") }
  }

  /// Starts Envoy in place of this process. The configuration contains a token, so it is not an argument, which others could
  /// read, but in a file in memory that has lost its name before anything is written: Envoy inherits it.
  func replaceThisProcess(_ configuration: Dynamic, options: [String]) throws -> Never {
    let descriptor = Self.namelessFile(in: "/dev/shm") ?? Self.namelessFile(in: "/tmp") ?? -1
    var rest = Array(configuration.json.utf8)[...]
    while !rest.isEmpty {
      let written = rest.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
      guard written > 0 else { throw CommandFailure("Cannot pass the configuration to Envoy: \(lastError)") }
      rest = rest.dropFirst(written)
    }
    lseek(descriptor, 0, SEEK_SET)
    // The threads of this process take no signals, and its network library ignores one. Envoy would inherit both, and could not
    // be stopped.
    var none = sigset_t()
    sigemptyset(&none)
    pthread_sigmask(SIG_SETMASK, &none, nil)
    signal(SIGPIPE, SIG_DFL)
    let words = Self.words(configuration: "/dev/fd/\(descriptor)", options: options)
    var pointers = words.map { word in
      (word.wireBytes.map { CChar(bitPattern: $0) } + [0]).withUnsafeBufferPointer(Self.copy)
    }
    pointers.append(nil)
    execv(path, pointers)
    throw CommandFailure("Couldn't start \(path): \(lastError)")
  }

  private static func copy(_ text: UnsafeBufferPointer<CChar>) -> UnsafeMutablePointer<CChar>? {
    text.baseAddress.flatMap { strdup($0) }
  }

  /// A file that only its descriptor leads to, and which programs started by this process inherit.
  private static func namelessFile(in folder: String) -> Int32? {
    var name = "\(folder)/envoy-XXXXXX".utf8CString.map { $0 }
    let descriptor = mkstemp(&name)
    guard descriptor >= 0 else { return nil }
    unlink(name)
    return descriptor
  }

  private var lastError: String { String(cString: strerror(errno)) }
}
