import ProconsulCodec

extension HCLObject {
  package struct SeveralRecords: Error, CustomStringConvertible {
    package let description: String
  }

  /// Rejects a file with several records. The last assignment to a key wins, so two records would be read as a mixture
  /// of both.
  ///
  /// - Throws: if the file has two different values for a key that identifies the record.
  package func requireSingleRecord() throws(SeveralRecords) {
    try requireSingleRecord { $0.isSameName(as: $1) }
    for entry in entries { try entry.value.requireSingleRecords() }
  }

  fileprivate func requireSingleRecord(isKey: (String, String) -> Bool) throws(SeveralRecords) {
    for key in ["Kind", "Name", "Namespace", "Partition"] {
      let given = (overridden + entries).filter { isKey($0.key, key) && $0.value.plain.string != nil }
      guard let first = given.first, let other = given.first(where: { $0.value.plain != first.value.plain }) else {
        continue
      }
      throw SeveralRecords(
        description:
          "\(key) is set in line \(first.position.line) and again in line \(other.position.line): each record needs a file or block of its own"
      )
    }
  }
}

extension HCLValue {
  /// Checks nested objects. An object may be a map, whose keys are allowed to differ only in case.
  fileprivate func requireSingleRecords() throws(HCLObject.SeveralRecords) {
    switch kind {
    case .list(let values): for value in values { try value.requireSingleRecords() }
    case .object(let object):
      try object.requireSingleRecord { $0 == $1 }
      try object.requireSingleRecord { $0 == $1.lowercased() }
      for entry in object.entries { try entry.value.requireSingleRecords() }
    default: break
    }
  }
}
