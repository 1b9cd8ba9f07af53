// ProconsulCLI: the commands of the `consul` binary.
//
// It owns the command tree, flags, help, output formats, exit codes, and terminal handling (standard streams, interrupts, child
// processes). Commands that read or change a cluster use the HTTP API through `ConsulClient`; only `agent` and `validate` use
// `Agent` and `AgentConfiguration` directly. It knows nothing of how an agent stores, replicates or gossips anything.
//
//     main ─ CommandTree ─ Command(flags, help, run) ─ Invocation(values, arguments, console, environment)
//
// Flags follow Consul's conventions, which scripts rely on: `-name=value`, `-name value`, `--name`, `-switch`, `-switch=false`,
// no bundling, parsing stops at the first word that is not a flag. Argument-parsing packages implement the GNU style instead,
// hence the small `FlagParser`.

import Glibc
import Model
import ProconsulTelemetry

package enum CommandLineInterface {
  /// Runs the command given on the command line and exits with its exit code.
  package static func main() async -> Never {
    // A closed socket, pipe or log is an error of one write. `Console` decides whether it ends the process.
    signal(SIGPIPE, SIG_IGN)
    let code = await run(arguments: words(), environment: .ofProcess(), console: .standard)
    LogOutput.flush()
    exit(code)
  }

  /// The arguments as the bytes that were typed: `CommandLine.arguments` would repair invalid UTF-8 in a key or value, and so
  /// change it.
  private static func words() -> [String] {
    UnsafeBufferPointer(start: CommandLine.unsafeArgv, count: Int(CommandLine.argc)).dropFirst().compactMap { word in
      word.map { String(wire: UnsafeRawBufferPointer(start: $0, count: strlen($0))) }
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
