import ConsulClient
import Model
import ProconsulSystem

/// The standard streams, or their replacement in tests. Control characters in text are escaped to protect the terminal; bytes
/// are written unchanged, for scripts.
struct Console: Sendable {
  enum Stream: Int32, Sendable {
    case out = 1
    case err = 2
  }

  /// Writes all bytes before it returns.
  let write: @Sendable (Stream, [UInt8]) -> Void
  /// Reads standard input to its end.
  let readInput: @Sendable () throws(FileError) -> [UInt8]

  static let standard = Console(
    write: { stream, bytes in StandardStreams.write(bytes, to: stream) },
    readInput: { () throws(FileError) in try FileReader.readAll(descriptor: 0, name: "/dev/stdin") })

  /// Writes a line to standard output. Line breaks in interpolated values are escaped.
  func out(_ line: ConsoleLine) { writeText(line.text, to: .out) }

  /// Writes a text of one or more lines, and a line break, to standard output. Build it with `Columns.render` or `Lines.join`,
  /// which escape line breaks in user input.
  @_disfavoredOverload
  func out(_ text: String) { writeText(text, to: .out) }

  /// Writes the text and a line break to standard error.
  func err(_ text: String) { writeText(text, to: .err) }

  /// Writes a warning to standard error. Use it when a command succeeds, but probably does not do what the user
  /// intended.
  func warn(_ text: String) { err("[WARN] " + text) }

  private func writeText(_ text: String, to stream: Stream) {
    write(stream, (text.printable(lineBreaks: true, tabs: true) + "\n").wireBytes)
  }
}

/// A line of output whose interpolated values are escaped.
struct ConsoleLine: ExpressibleByStringInterpolation {
  struct StringInterpolation: StringInterpolationProtocol {
    fileprivate var text = ""

    init(literalCapacity: Int, interpolationCount: Int) { text.reserveCapacity(literalCapacity) }
    mutating func appendLiteral(_ literal: String) { text += literal }
    mutating func appendInterpolation(_ value: some Any) { text += "\(value)".printable(tabs: true) }
  }

  let text: String

  init(stringLiteral value: String) { text = value }
  init(stringInterpolation: StringInterpolation) { text = stringInterpolation.text }
}

/// Joins lines to a text.
enum Lines {
  /// Joins lines, escaping line breaks in each of them.
  static func join(_ lines: some Sequence<String>) -> String {
    lines.map { $0.printable(tabs: true) }.joined(separator: "\n")
  }

  /// The same with a line break after each.
  static func block(_ lines: some Sequence<String>) -> String {
    lines.map { $0.printable(tabs: true) + "\n" }.joined()
  }
}

extension Dynamic {
  /// This value as indented JSON.
  var prettyText: String { String(wire: Array(json.utf8).withUnsafeBytes { prettyJSON($0) }).trimmed }
}

/// The environment variables at process start.
struct Environment: Sendable {
  let all: [String: String]

  init(_ variables: [String: String]) {
    all = variables
  }

  /// The environment of this process.
  static func ofProcess() -> Environment { Environment(CurrentProcess.variables { String(wire: $0) }) }

  subscript(name: String) -> String? {
    all[name]
  }
}
