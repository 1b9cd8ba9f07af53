extension Bool {
  /// A boolean in any spelling that Go accepts, as Consul does in flags, variables, parameters and filters.
  package init?(goText text: String) {
    switch text {
    case "1", "t", "T", "true", "True", "TRUE": self = true
    case "0", "f", "F", "false", "False", "FALSE": self = false
    default: return nil
    }
  }
}
