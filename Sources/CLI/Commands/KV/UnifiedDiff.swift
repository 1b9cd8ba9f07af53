import ConsulClient
import ProconsulTextDiff

/// The differences between two versions of a key, line by line.
enum UnifiedDiff {
  /// Empty if value and flags are equal.
  ///
  /// - Parameter old: nil for a key that did not exist.
  static func lines(from old: KVPair?, at oldIndex: UInt64, to new: KVPair?, at newIndex: UInt64) -> [String] {
    guard let key = (old ?? new)?.key, old?.value != new?.value || old?.flags != new?.flags else { return [] }
    func title(_ pair: KVPair?, _ index: UInt64) -> String {
      guard let pair else { return "\(key)\tindex \(index), absent" }
      return "\(key)\tindex \(index)" + (old?.flags ?? 0 == new?.flags ?? 0 ? "" : ", flags \(pair.flags)")
    }
    let head = ["--- " + title(old, oldIndex), "+++ " + title(new, newIndex)]
    return head + TextDiff.lines(from: old?.value ?? [], to: new?.value ?? [])
  }
}
