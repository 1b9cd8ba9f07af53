import Foundation
import Testing

@testable import ProconsulAuthorities
@testable import ProconsulCA

@Suite struct CredentialFilesTests {
  /// A folder with `secrets/`, which may be read, and files beside it.
  private func withFolder(_ body: (String, CredentialFiles) throws -> Void) throws {
    let folder = "\(NSTemporaryDirectory())/credentials-\(UUID())"
    let manager = FileManager.default
    try manager.createDirectory(atPath: "\(folder)/secrets/data", withIntermediateDirectories: true)
    defer { try? manager.removeItem(atPath: folder) }
    let contents = [
      "secrets/data/token": " inside\n", "secrets/empty": "\n", "secrets-beside": "beside", "own": "own",
      "secrets/large": String(repeating: "x", count: CredentialFiles.sizeMax + 1),
    ]
    for (name, text) in contents { try text.write(toFile: "\(folder)/\(name)", atomically: false, encoding: .utf8) }
    try manager.createSymbolicLink(atPath: "\(folder)/secrets/token", withDestinationPath: "data/token")
    try manager.createSymbolicLink(atPath: "\(folder)/secrets/out", withDestinationPath: "../secrets-beside")
    #expect(mkfifo("\(folder)/secrets/pipe", 0o600) == 0)
    try body(folder, CredentialFiles(named: ["\(folder)/own"], folders: ["\(folder)/secrets"]))
  }

  @Test(arguments: [("secrets/data/token", "inside"), ("secrets/token", "inside"), ("own", "own")])
  func filesThatAreMeantForVaultAreRead(name: String, content: String) throws {
    try withFolder { folder, files in
      let found = try files.read("\(folder)/\(name)")
      #expect(found == content)
    }
  }

  @Test(arguments: [
    ("secrets-beside", "is not below"), ("secrets/../secrets-beside", "is not below"), ("secrets/out", "is not below"),
    ("missing", "is not below"), ("secrets/missing", "no such file"), ("secrets/pipe", "not a regular file"),
    ("secrets/data", "not a regular file"), ("secrets/large", "too large"), ("secrets/empty", "it is empty"),
  ])
  func othersAreRefused(name: String, reason: String) throws {
    try withFolder { folder, files in
      let error = #expect(throws: CAProviderError.self) { try files.read("\(folder)/\(name)") }
      #expect(error?.cause.contains(reason) == true)
    }
  }
}
