import Basics
import ProconsulFiles
import ProconsulHCL
import ProconsulSystem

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
    hostName: { HostMachine.name ?? "" }, interfaces: NetworkInterface.ofThisHost, kind: HostFiles.kind,
    list: HostFiles.list, read: HostFiles.read,
    variable: { CurrentProcess.variable($0) })
}

/// The configuration loader's access to the files of this host.
private enum HostFiles {
  @Sendable static func kind(_ path: String) -> HostEnvironment.PathKind {
    guard let kind = FileSystem.kind(of: path) else { return .missing }
    return kind == .directory ? .directory : .file
  }

  @Sendable static func list(_ path: String) throws(ConfigurationError) -> [String] {
    do { return try FileSystem.names(in: path) } catch { throw .cannotRead(path: path, reason: error.description) }
  }

  @Sendable static func read(_ path: String) throws(ConfigurationError) -> [UInt8] {
    do {
      return try Files.read(path, limit: HCL.Limits().size)
    } catch {
      let reason = error.isTooLarge ? "it is larger than \(HCL.Limits().size) bytes" : error.description
      throw .cannotRead(path: path, reason: reason)
    }
  }
}
