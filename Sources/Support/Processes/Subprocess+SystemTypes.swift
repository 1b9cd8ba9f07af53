// The calls of swift-subprocess whose types differ between Linux and macOS. `make lint` refuses `SystemPackage` in any file that
// imports `Subprocess`, since code that mixes the two compiles only on Linux.

package import ProconsulSystem
package import Subprocess

extension Executable {
  package static func file(_ path: String) -> Self { .path(SDKTypes.path(path)) }

  /// As in a shell, a word with a slash is a path, and any other word is looked up in `PATH`.
  package static func command(_ word: String) -> Self { word.contains("/") ? .file(word) : .name(word) }
}

extension InputProtocol where Self == FileDescriptorInput {
  /// The file stays open in this process.
  package static func file(_ file: OpenFile) -> Self {
    .fileDescriptor(SDKTypes.descriptor(file.descriptor), closeAfterSpawningProcess: false)
  }
}

extension SubprocessError {
  /// Why the system call failed, if one did.
  package var systemMessage: String? { underlyingError.map { errnoText(SDKTypes.number(of: $0)) } }
}
