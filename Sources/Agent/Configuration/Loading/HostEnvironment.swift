import Basics
import Glibc
import ProconsulFiles
import ProconsulHCL

/// The host's name, interfaces, files and environment variables, which a configuration may depend on. Tests provide their own.
package struct HostEnvironment: Sendable {
  package enum PathKind: Sendable { case missing, file, directory }

  package var hostName: @Sendable () -> String
  package var interfaces: @Sendable () -> [NetworkInterface]
  package var kind: @Sendable (_ path: String) -> PathKind
  /// The names in a directory, unsorted.
  package var list: @Sendable (_ path: String) throws(ConfigurationError) -> [String]
  package var read: @Sendable (_ path: String) throws(ConfigurationError) -> [UInt8]
  /// An environment variable; nil if unset.
  package var variable: @Sendable (_ name: String) -> String?

  package init(
    hostName: @escaping @Sendable () -> String, interfaces: @escaping @Sendable () -> [NetworkInterface],
    kind: @escaping @Sendable (_ path: String) -> PathKind,
    list: @escaping @Sendable (_ path: String) throws(ConfigurationError) -> [String],
    read: @escaping @Sendable (_ path: String) throws(ConfigurationError) -> [UInt8],
    variable: @escaping @Sendable (_ name: String) -> String? = { _ in nil }
  ) {
    self.hostName = hostName
    self.interfaces = interfaces
    self.kind = kind
    self.list = list
    self.read = read
    self.variable = variable
  }

  /// The machine that the process runs on.
  package static let thisHost = HostEnvironment(
    hostName: FileSystem.hostName, interfaces: NetworkInterface.ofThisHost, kind: FileSystem.kind,
    list: FileSystem.list, read: FileSystem.read,
    variable: { name in getenv(name).map { String(cString: $0) } })
}

/// The system calls for loading a configuration.
private enum FileSystem {
  @Sendable static func hostName() -> String {
    var buffer = [CChar](repeating: 0, count: 256)
    guard gethostname(&buffer, buffer.count - 1) == 0 else { return "" }
    return text(buffer)
  }

  @Sendable static func kind(_ path: String) -> HostEnvironment.PathKind {
    var status = stat()
    guard stat(path, &status) == 0 else { return .missing }
    return status.st_mode & S_IFMT == S_IFDIR ? .directory : .file
  }

  @Sendable static func list(_ path: String) throws(ConfigurationError) -> [String] {
    guard let directory = opendir(path) else { throw failure("open", path) }
    defer { closedir(directory) }
    var names: [String] = []
    while let entry = readdir(directory) {
      let name = withUnsafeBytes(of: &entry.pointee.d_name) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
      if name != ".", name != ".." { names.append(name) }
    }
    return names
  }

  @Sendable static func read(_ path: String) throws(ConfigurationError) -> [UInt8] {
    do {
      return try Files.read(path, limit: HCL.Limits().size)
    } catch {
      let reason = error.isTooLarge ? "it is larger than \(HCL.Limits().size) bytes" : error.description
      throw .cannotRead(path: path, reason: reason)
    }
  }

  private static func failure(_ call: String, _ path: String) -> ConfigurationError {
    let message = errnoText(errno)
    return .cannotRead(path: path, reason: "\(call) \(path): \(message)")
  }

  private static func text(_ buffer: [CChar]) -> String {
    String(decoding: buffer.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }
}
