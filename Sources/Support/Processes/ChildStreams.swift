import ProconsulFileDescriptors
import ProconsulSystem
package import Subprocess

/// swift-subprocess aborts this process if it has opened one stream of a child and cannot open the next. These checks come
/// right before it tries.
enum ChildStreams {
  /// Two pipes and a copy of one end.
  private static let descriptorsPerChild = 5

  static func requireDescriptors() throws {
    guard let limit = DescriptorLimit.current?.soft else { return }
    // Every core may be starting a program at this moment.
    let forAllCores = descriptorsPerChild * (HostMachine.usableProcessors + 1)
    let needed = max(descriptorsPerChild, min(forAllCores, Int(clamping: limit / 4)))
    try CurrentProcess.requireFreeDescriptors(needed)
  }
}

extension InputProtocol where Self == NoInput {
  /// Use it instead of `none`, for the reason that `ChildStreams` gives.
  package static func nullDevice() throws -> Self {
    try FileSystem.require(.read, to: "/dev/null")
    return .none
  }
}
