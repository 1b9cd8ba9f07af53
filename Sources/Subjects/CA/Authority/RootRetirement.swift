import Model

extension CARoot {
  /// The root, marked as rotated out. Unchanged if it already is.
  func retired(at now: Timestamp) -> CARoot {
    guard active else { return self }
    var root = self
    root.active = false
    root.rotatedOutAt = now
    return root
  }

  /// Whether certificates that it signed may still be valid. The lifetime is doubled to allow for clock skew and late
  /// renewals.
  func isNeeded(at now: Timestamp, leafLifetime: GoDuration) -> Bool {
    active || rotatedOutAt.isUnset || now.since(rotatedOutAt).nanoseconds / 2 < leafLifetime.nanoseconds
  }
}
