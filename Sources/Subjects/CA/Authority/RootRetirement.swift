import Model
import ProconsulKernel

extension CARoot {
  /// The same root once another one has taken its place. Unchanged if that was so before.
  func retired(at now: Timestamp) -> CARoot {
    guard active else { return self }
    var root = self
    root.active = false
    root.rotatedOutAt = now
    return root
  }

  /// Whether there may be unexpired certificates that it signed, with as much time again for clocks and late renewals.
  func isNeeded(at now: Timestamp, leafLifetime: GoDuration) -> Bool {
    active || rotatedOutAt.isUnset || now.since(rotatedOutAt).nanoseconds / 2 < leafLifetime.nanoseconds
  }
}

extension CAConfiguration {
  func requireBuiltInProvider() throws(ServerError) {
    guard provider == "consul" else {
      throw .rejected("could not initialize provider: unknown CA provider \"\(provider)\"")
    }
  }
}
