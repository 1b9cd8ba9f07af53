import Logging
import ProconsulAgentConfiguration
import ProconsulSystem
import Synchronization

/// A fingerprint of files, to detect changes that require a reload.
struct FileStamps: Equatable {
  private var stamps: [String: FileStatus] = [:]

  /// - Parameter paths: Files, and directories whose files are included.
  init(_ paths: [String]) {
    for path in paths {
      add(path)
      for name in (try? FileSystem.names(in: path)) ?? [] { add("\(path)/\(name)") }
    }
  }

  private mutating func add(_ path: String) { stamps[path] = try? FileSystem.status(of: path) }
}

extension Agent {
  /// How often files are polled. A change takes effect once two polls agree, because editors write in several steps.
  private static let pollInterval = Duration.milliseconds(500)

  /// Reloads whenever configuration, certificate or key files change, until the task is cancelled.
  func reloadOnChanges() async {
    var inForce = FileStamps(watchedPaths)
    var before = inForce
    while !Task.isCancelled {
      try? await Task.sleep(for: Self.pollInterval)
      let now = FileStamps(watchedPaths)
      defer { before = now }
      guard now != inForce, now == before, !Task.isCancelled else { continue }
      inForce = now
      logger.info("auto reload: files changed")
      do {
        try await reloadConfiguration()
      } catch {
        logger.error("failed to reload the configuration", metadata: ["error": "\(error)"])
      }
      // The new configuration may refer to other files.
      inForce = FileStamps(watchedPaths)
    }
  }

  private var watchedPaths: [String] {
    let it = configuration
    let materials = [it.tls.https, it.tls.grpc, it.tls.internalRPC].flatMap { [$0.certFile, $0.keyFile] }
    return loader.withLock { $0.flags.configPaths } + materials.filter { !$0.isEmpty }
  }
}
