import Foundation

/// The checkout that the tests were compiled in.
package enum Repository {
  package static let root = URL(filePath: #filePath).appending(path: "../../../..").standardizedFileURL

  package static func file(_ path: String) -> URL { root.appending(path: path).standardizedFileURL }
}
