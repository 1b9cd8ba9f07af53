package import Model
import ProconsulSubjectAPI

/// How long the changes below a prefix are kept.
package struct RetentionRule: Sendable, Equatable {
  package var prefix: String
  /// Zero keeps nothing.
  package var duration: GoDuration
  /// In bytes. Beyond it, the oldest changes are dropped early.
  package var sizeLimit: Int

  package init(prefix: String = "", duration: GoDuration = .minutes(15), sizeLimit: Int = 64 << 20) {
    self.prefix = prefix
    self.duration = duration
    self.sizeLimit = sizeLimit
  }
}

extension RetentionRule {
  /// In bytes.
  private static let sizeLimitMin = 64 << 10

  /// Reads the options `retention` and `max_bytes` of a block.
  init(prefix: String = "", block path: String, _ reader: inout some OptionReader) {
    let retention = reader.duration(reader.string(path + ".retention"), named: path + ".retention")
    self.init(prefix: prefix, duration: retention, sizeLimit: reader.int(path + ".max_bytes"))
    check(named: path, &reader)
  }

  func check(named path: String, _ reader: inout some OptionReader) {
    if duration < .zero { reader.problem("\(path).retention: is negative; use 0s to keep nothing") }
    if sizeLimit < Self.sizeLimitMin { reader.problem("\(path).max_bytes: choose \(Self.sizeLimitMin) or more") }
  }
}
