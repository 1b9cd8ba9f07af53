package import Foundation

/// The checkout that the tests were compiled in.
package enum Repository {
  package static let root = URL(filePath: #filePath).appending(path: "../../../..").standardizedFileURL

  package static func file(_ path: String) -> URL { root.appending(path: path).standardizedFileURL }

  /// Whether a generated page has this text, wherever `.ci/wrap_prose.py` has broken its lines. `make docs` writes it first.
  package static func isCurrent(_ path: String, _ markdown: String) throws -> Bool {
    if ProcessInfo.processInfo.environment["WRITE_DOCS"] != nil { try Data(markdown.utf8).write(to: file(path)) }
    let written = try String(decoding: Data(contentsOf: file(path)), as: UTF8.self)
    return written.split(whereSeparator: \.isWhitespace) == markdown.split(whereSeparator: \.isWhitespace)
  }
}
