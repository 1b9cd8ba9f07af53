import Foundation
import ProconsulLibFuzzer

/// Feeds parsers, and what stands behind them, with libFuzzer's inputs. `corpus.py` runs it.
///
///     fuzz --list                   the names of the targets
///     fuzz --seeds TARGET FOLDER    writes the inputs to begin with into the folder, and a dictionary to FOLDER.dict
///     fuzz --TARGET ARGUMENT…       libFuzzer with its own arguments, such as a file with one input
@main
enum Fuzz {
  private static var targets: [any FuzzTarget] {
    [
      JSONTarget(), FilterTarget(), HCLTarget(), DNSTarget(), MessagePackTarget(), RequestTarget(), ArchiveTarget(),
      LogTarget(), GossipTarget(), RPCTarget(), RaftTarget(), TokenTarget(), KeySetTarget(), BearerTarget(),
      StreamTarget(), EnvoyTarget(), ProxyRequestTarget(isHTTP2: false), ProxyRequestTarget(isHTTP2: true),
      ProxyIdentityTarget(), JoinQueryTarget(), HTTP2Target(), PeeringTokenTarget(), PeerStreamTarget(),
      ForwardedCallerTarget(), ComparedHTTP1Target(parser: .api), ComparedHTTP1Target(parser: .proxy), HistoryTarget(),
      LastGoodTarget(), TunnelFrameTarget(), AccessLogTarget(), CheckResponseTarget(),
    ]
  }

  /// libFuzzer calls a C function, which captures nothing. Set once, by the only thread.
  nonisolated(unsafe) private static var chosen: (any FuzzTarget)?

  static func main() throws {
    let words = Array(CommandLine.arguments.dropFirst())
    switch words.first {
    case "--list": print(targets.map(\.name).joined(separator: "\n"))
    case "--seeds" where words.count == 3: try writeSeeds(of: target(words[1]), to: words[2])
    default: run(target(String(words.first?.dropFirst(2) ?? "")))
    }
  }

  private static func target(_ name: String) -> any FuzzTarget {
    if let target = targets.first(where: { $0.name == name }) { return target }
    print("usage: fuzz --\(targets.map(\.name).joined(separator: "|--")) [ARGUMENT OF LIBFUZZER…]")
    exit(2)
  }

  private static func writeSeeds(of target: any FuzzTarget, to folder: String) throws {
    for (number, seed) in target.corpus.enumerated() {
      if case .refused(let reason) = try target.take(seed) { throw BrokenPromise(what: "a seed is refused: \(reason)") }
      try Data(seed).write(to: URL(filePath: "\(folder)/seed-\(number)"))
    }
    let entries = target.tokens.map { "\"" + $0.utf8.map { String(format: "\\x%02x", $0) }.joined() + "\"\n" }
    try Data(entries.joined().utf8).write(to: URL(filePath: folder + ".dict"))
  }

  private static func run(_ target: any FuzzTarget) {
    chosen = target
    // libFuzzer starts the program again to merge corpora, with the same arguments. It passes over those with two dashes.
    var count = CommandLine.argc
    var arguments: UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>? = CommandLine.unsafeArgv
    let status = LLVMFuzzerRunDriver(&count, &arguments) { bytes, count in
      do throws(BrokenPromise) {
        _ = try Fuzz.chosen?.take(Array(UnsafeBufferPointer(start: bytes, count: count)))
      } catch {
        FileHandle.standardError.write(Data("\(error.what)\n".utf8))
        abort()
      }
      return 0
    }
    exit(status)
  }
}
