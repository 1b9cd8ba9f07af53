import ProconsulSystem

extension DescriptorBudget {
  /// The command line that runs a program with the descriptor limit this process was started with.
  ///
  /// A child inherits its parent's limit, and it must be lowered between fork and exec: so a shell lowers it and then execs the
  /// program.
  package func command(launching program: [String]) -> [String] {
    guard let limit = childLimit, Self.hasShell else { return program }
    return Self.command(launching: program, softLimit: limit.soft)
  }

  static func command(launching program: [String], softLimit: UInt64) -> [String] {
    [shell, "-c", #"ulimit -S -n "$0"; exec "$@""#, String(softLimit)] + program
  }

  private static let shell = "/bin/sh"

  /// Shells drop environment variables whose names are not valid shell names, and programs may need them.
  private static let hasShell = FileSystem.isExecutable(shell) && CurrentProcess.environment.allSatisfy(hasPortableName)

  /// - Parameter entry: `NAME=value`.
  static func hasPortableName(_ entry: [UInt8]) -> Bool {
    let name = entry.prefix { $0 != UInt8(ascii: "=") }
    guard let first = name.first, !isDigit(first) else { return false }
    return name.allSatisfy { character in
      isDigit(character) || character == UInt8(ascii: "_")
        || (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(character | 0x20)
    }
  }

  private static func isDigit(_ character: UInt8) -> Bool {
    (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(character)
  }
}
