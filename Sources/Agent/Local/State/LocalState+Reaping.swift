import Model

extension LocalState {
  /// The services with a check that has been critical for longer than its `deregister_critical_service_after`.
  ///
  /// - Parameter minimum: the minimum for that setting.
  func servicesToReap(now: UInt64, minimum: GoDuration) -> Set<String> {
    var ids: Set<String> = []
    for entry in checks.values {
      guard let due = reapDeadline(of: entry, minimum: minimum), due <= now else { continue }
      ids.insert(entry.check.serviceID)
    }
    return ids
  }

  /// The ID of a check because of which the service has to be deregistered now.
  func overdueCheck(of serviceID: String, now: UInt64, minimum: GoDuration) -> String? {
    checks(of: serviceID).first { reapDeadline(of: $0, minimum: minimum) ?? .max <= now }?.check.checkID
  }

  /// When the next service has to be reaped or the next output synced; nil if nothing is scheduled.
  ///
  /// - Parameter now: earlier deadlines are ignored.
  func nextDeadline(minimum: GoDuration, after now: UInt64 = 0) -> UInt64? {
    checks.values.compactMap { deadline(of: $0, minimum: minimum, after: now) }.min()
  }

  /// The same for one check.
  func deadline(ofCheck id: String, minimum: GoDuration) -> UInt64? {
    check(id).flatMap { deadline(of: $0, minimum: minimum, after: 0) }
  }

  private func deadline(of entry: LocalCheck, minimum: GoDuration, after now: UInt64) -> UInt64? {
    if entry.sync.isDeleted { return nil }
    return [entry.outputDue, reapDeadline(of: entry, minimum: minimum)].compactMap { $0 }.filter { $0 > now }.min()
  }

  private func reapDeadline(of entry: LocalCheck, minimum: GoDuration) -> UInt64? {
    guard !entry.sync.isDeleted, let since = entry.criticalSince, entry.reapAfter > .zero,
      !entry.check.serviceID.isEmpty
    else { return nil }
    let wait = max(entry.reapAfter, minimum).nanoseconds
    return since.addingReportingOverflow(UInt64(clamping: wait)).partialValue
  }
}
