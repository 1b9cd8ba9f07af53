/// The node name of a server, which ends with the ordinal of its pod.
struct NumberedName: Sendable {
  let prefix: String
  /// Nil if the name does not end with a number.
  let ordinal: Int?

  init(_ node: String) {
    prefix = String(node.reversed().drop(while: \.isNumber).reversed())
    ordinal = Int(node.dropFirst(prefix.count))
  }

  /// Whether a StatefulSet of this size has no pod for the server.
  func isBeyond(_ size: Int) -> Bool { ordinal.map { $0 >= size } ?? false }
}
