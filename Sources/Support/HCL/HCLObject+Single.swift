import ProconsulCodec

extension HCLObject {
  package struct SeveralRecords: Error, CustomStringConvertible {
    package let description: String
  }

  /// Of several assignments the last one wins, so two records in one file would be read as a blend of both.
  ///
  /// - Throws: if the file has two different values for a key that says which record it is.
  package func requireSingleRecord() throws(SeveralRecords) {
    for key in ["Kind", "Name", "Namespace", "Partition"] {
      let given = entries.filter { $0.key.isSameName(as: key) }
      guard let first = given.first, let other = given.first(where: { $0.value.plain != first.value.plain }) else {
        continue
      }
      throw SeveralRecords(
        description:
          "\(key) is set in line \(first.position.line) and again in line \(other.position.line): use one file for each"
      )
    }
  }
}
