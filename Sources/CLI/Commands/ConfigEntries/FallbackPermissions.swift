import Model

extension ServiceIntentions {
  /// Turns the `Action` of each source that also has `Permissions` into a last permission for all paths. Servers store only one
  /// of the two, so the result means the same to every server and proxy.
  ///
  /// - Returns: a sentence about each source that was changed.
  mutating func moveActionsIntoPermissions() -> [String] {
    var notes: [String] = []
    for (index, source) in sources.enumerated() where source.knownAction != nil && !source.permissions.isEmpty {
      var allPaths = IntentionHTTPPermission()
      allPaths.pathPrefix = "/"
      var last = IntentionPermission()
      last.action = source.action
      last.http = allPaths
      sources[index].permissions.append(last)
      sources[index].action = ""
      notes.append(
        "Source \(source.name.goQuoted) has both Action and Permissions. The Action is stored as a last permission: "
          + "\(source.action) all requests that no other permission matches.")
    }
    return notes
  }
}
