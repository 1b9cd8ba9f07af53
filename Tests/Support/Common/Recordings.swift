import Foundation
import Testing

/// What Consul sent, wrote and answered. It lies beside the project.
enum Recordings {
  static let folder = Repository.file("../shared/golden")

  static let isPresent = FileManager.default.fileExists(atPath: folder.path)

  struct Connection {
    var client: [UInt8]
    var server: [UInt8]
    var decoded: [String: Any]
  }

  static func connection(_ name: String) throws -> Connection {
    let data = try Data(contentsOf: folder.appending(path: "\(name).json"))
    let object = try JSONSerialization.jsonObject(with: data) as? [String: Any] ?? [:]
    return Connection(
      client: bytes(object["client_hex"] as? String ?? ""), server: bytes(object["server_hex"] as? String ?? ""),
      decoded: object["decoded"] as? [String: Any] ?? [:])
  }

  static func bytes(_ hex: String) -> [UInt8] {
    let digits = Array(hex.utf8)
    func value(_ digit: UInt8) -> UInt8 { digit <= 0x39 ? digit &- 0x30 : (digit | 0x20) &- 0x57 }
    return stride(from: 0, to: digits.count - 1, by: 2).map { value(digits[$0]) << 4 | value(digits[$0 + 1]) }
  }
}

extension Trait where Self == ConditionTrait {
  /// `.ci/unit_tests.py` knows this reason: it is the only one that CI allows for a skip.
  static var needsRecordings: Self {
    .enabled(if: Recordings.isPresent, "../shared is absent: comparisons with packets and snapshots of Consul")
  }
}
