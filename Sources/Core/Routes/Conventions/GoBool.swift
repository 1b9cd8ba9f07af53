/// A boolean in any spelling that Go accepts.
package struct GoBool: Equatable {
  package let isTrue: Bool

  /// Nil for anything but `1`, `t`, `T`, `true`, `True`, `TRUE` and their opposites.
  package init?(_ text: String) {
    switch text {
    case "1", "t", "T", "true", "True", "TRUE": isTrue = true
    case "0", "f", "F", "false", "False", "FALSE": isTrue = false
    default: return nil
    }
  }
}
