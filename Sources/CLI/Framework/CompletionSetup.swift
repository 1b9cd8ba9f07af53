import ConsulClient
import ProconsulSystem

/// Installs and uninstalls completion in the startup files of shells.
struct CompletionSetup {
  /// The path of the program for the shell to run.
  let program: String
  let home: String

  private struct Shell {
    let file: String
    let lines: [String]
    /// Whether to create a missing file.
    let isCreated: Bool
  }

  private var shells: [Shell] {
    let name = program.split(separator: "/").last.map(String.init) ?? program
    return [
      Shell(file: "\(home)/.bashrc", lines: ["complete -C \(program) \(name)"], isCreated: true),
      Shell(
        file: "\(home)/.zshrc",
        lines: ["autoload -U +X bashcompinit && bashcompinit", "complete -o nospace -C \(program) \(name)"],
        isCreated: false),
      Shell(
        file: "\(home)/.config/fish/config.fish",
        lines: ["complete -f -c \(name) -a '(env COMP_LINE=(commandline -cp) \(program))'"], isCreated: false),
    ]
  }

  /// - Returns: The changed files.
  func install() throws -> [String] {
    try change { text, lines in
      let missing = lines.filter { !Self.lines(of: text).contains($0) }
      if missing.isEmpty { return text }
      return (text.isEmpty || text.hasSuffix("\n") ? text : text + "\n") + missing.joined(separator: "\n") + "\n"
    }
  }

  /// - Returns: The changed files.
  func uninstall() throws -> [String] {
    try change { text, lines in
      // Other programs may need the other lines.
      let own = lines.filter { $0.contains(program) }
      return Self.lines(of: text).filter { !own.contains($0) }.joined(separator: "\n")
    }
  }

  private static func lines(of text: String) -> [String] {
    text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
  }

  private func change(_ edit: (String, [String]) -> String) throws -> [String] {
    var changed: [String] = []
    for shell in shells {
      let exists = FileSystem.exists(shell.file)
      guard exists || shell.isCreated else { continue }
      let old = exists ? String(decoding: try FileReader.read(shell.file), as: UTF8.self) : ""
      let new = edit(old, shell.lines)
      if new == old { continue }
      try Self.write(new, to: shell.file)
      changed.append(shell.file)
    }
    return changed
  }

  /// Replaces the file atomically, so that it is never left incomplete.
  private static func write(_ text: String, to path: String) throws {
    let mode = (try? FileSystem.status(of: path).permissions) ?? 0o644
    do {
      try FileSystem.replace(path, by: Array(text.utf8), through: path + ".consul-tmp", permissions: mode)
    } catch {
      throw CommandFailure("\(error.path): \(error.message)")
    }
  }
}

/// `-autocomplete-install` and `-autocomplete-uninstall`.
enum CompletionCommand {
  /// The exit code; nil for other arguments.
  static func run(_ words: [String], environment: Environment, console: Console) -> Int32? {
    let flags = words.prefix { $0.hasPrefix("-") }.map { $0.drop { $0 == "-" } }
    let isInstall = flags.contains("autocomplete-install")
    guard isInstall || flags.contains("autocomplete-uninstall") else { return nil }
    guard let home = environment["HOME"], !home.isEmpty else {
      console.err("Error: HOME is not set")
      return 1
    }
    let setup = CompletionSetup(program: ownPath, home: home)
    do {
      let changed = isInstall ? try setup.install() : try setup.uninstall()
      if changed.isEmpty {
        console.err(isInstall ? "Error: already installed" : "Error: not installed")
        return 1
      }
      return 0
    } catch {
      console.err("Error: \(describe(error))")
      return 1
    }
  }

  /// The path of the running program.
  private static var ownPath: String {
    CurrentProcess.executable.flatMap { try? FileSystem.resolve($0) } ?? "consul"
  }
}
