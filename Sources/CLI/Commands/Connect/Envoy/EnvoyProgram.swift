import ConsulClient
import Glibc
import Model
import ProconsulAgent
import Subprocess
import SystemPackage

/// The Envoy binary on this machine.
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

  /// Replaces this process with Envoy. The configuration contains a token, so it is not passed as an argument, which other
  /// users could read. Envoy inherits an in-memory file that is unlinked before anything is written to it.
  func replaceThisProcess(_ configuration: Dynamic, options: [String]) throws -> Never {
    let descriptor = Self.unlinkedFile(in: "/dev/shm") ?? Self.unlinkedFile(in: "/tmp") ?? -1
    var rest = Array(configuration.json.utf8)[...]
    while !rest.isEmpty {
      let written = rest.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
      guard written > 0 else { throw CommandFailure("Cannot pass the configuration to Envoy: \(lastError)") }
      rest = rest.dropFirst(written)
    }
    lseek(descriptor, 0, SEEK_SET)
    // The threads of this process block signals, and NIO ignores SIGPIPE. Envoy would inherit both and could not be
    // stopped.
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

  /// An unlinked file whose descriptor is inherited across `exec`.
  private static func unlinkedFile(in folder: String) -> Int32? {
    var name = "\(folder)/envoy-XXXXXX".utf8CString.map { $0 }
    let descriptor = mkstemp(&name)
    guard descriptor >= 0 else { return nil }
    unlink(name)
    return descriptor
  }

  private var lastError: String { String(cString: strerror(errno)) }
}
