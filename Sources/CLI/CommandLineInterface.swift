// ProconsulCLI: the commands of the `consul` binary.
//
// It owns the command tree, flags, help, output formats, exit codes, and terminal handling (standard streams, interrupts, child
// processes). Commands that read or change a cluster use the HTTP API through `ConsulClient`. Those that run an agent, a proxy or
// a controller, and those that check files without a cluster, use the modules below it directly.
//
//     main ─ CommandTree ─ Command(flags, help, run) ─ Invocation(values, arguments, console, environment)
//
// Flags follow Consul's conventions, which scripts rely on: `-name=value`, `-name value`, `--name`, `-switch`, `-switch=false`,
// no bundling, parsing stops at the first word that is not a flag. Argument-parsing packages implement the GNU style instead,
// hence the small `FlagParser`.

import Model
import NIOCore
import ProconsulSystem
import ProconsulTelemetry

package enum CommandLineInterface {
  /// Runs the command given on the command line and exits with its exit code.
  package static func main() async -> Never {
    // Ignoring SIGPIPE turns a closed socket, pipe or log into an error of one write. `StandardStreams` decides whether that
    // error ends the process.
    Signal.brokenPipe.ignore()
    sizeSharedPools()
    let code = await run(
      arguments: CurrentProcess.arguments.map { String(wire: $0) }, environment: .ofProcess(), console: .standard)
    LogOutput.flush()
    CurrentProcess.exit(code == 0 && StandardStreams.hasLostOutput ? 1 : code)
  }

  /// NIO would count all of the machine's processors, unless the process is at the root of its control groups.
  private static func sizeSharedPools() {
    if CurrentProcess.variable("NIO_SINGLETON_GROUP_LOOP_COUNT") == nil {
      NIOSingletons.groupLoopCountSuggestion = HostMachine.usableProcessors
    }
    if CurrentProcess.variable("NIO_SINGLETON_BLOCKING_POOL_THREAD_COUNT") == nil {
      // One thread that waits for the disk must not hold up all other work.
      NIOSingletons.blockingPoolThreadCountSuggestion = max(HostMachine.usableProcessors, 2)
    }
  }

  /// Runs one command.
  ///
  /// - Parameters:
  ///   - arguments: the command-line arguments.
  ///   - environment: the environment variables, such as `CONSUL_*` and `SHELL`.
  ///   - console: receives the output.
  /// - Returns: the exit code: 0 for success, 1 for most failures, 127 for an unknown command.
  static func run(arguments: [String], environment: Environment, console: Console) async -> Int32 {
    if let line = environment["COMP_LINE"] {
      // Only bash passes arguments.
      let completion = Completion(tree: .root, environment: environment, splitsAtEquals: !arguments.isEmpty)
      for word in await completion.candidates(line, point: environment["COMP_POINT"].flatMap { Int($0) }) {
        console.out(word)
      }
      return 0
    }
    if let code = CompletionCommand.run(arguments, environment: environment, console: console) { return code }
    switch CommandTree.root.resolve(arguments) {
    case .version:
      console.out(VersionReport.pretty)
      return 0
    case .help(let text, let code):
      // Requested help goes to standard output, help shown because of an error to standard error.
      if code == 0 {
        console.out(text)
      } else {
        console.err(text)
      }
      return code
    case .command(let command, let words):
      return await command.perform(words, environment: environment, console: console)
    }
  }
}
