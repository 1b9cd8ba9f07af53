import Model
import ProconsulKernel

extension JSONWriter {
  /// Writes the members with which some responses repeat the query metadata in their body.
  ///
  /// - Parameter lastContact: in the unit that the endpoint reports.
  package mutating func queryMeta(
    index: UInt64, lastContact: UInt64, knownLeader: Bool, consistency: QueryOptions.Consistency?, isFiltered: Bool
  ) {
    member("Index")
    integer(index)
    member("LastContact")
    integer(lastContact)
    member("KnownLeader")
    bool(knownLeader)
    member("ConsistencyLevel")
    string(consistency?.name ?? "")
    member("NotModified")
    bool(false)
    member("Backend")
    integer(0)
    member("ResultsFilteredByACLs")
    bool(isFiltered)
  }
}

extension QueryOptions.Consistency {
  fileprivate var name: String {
    switch self {
    case .leaseBased: "leader"
    case .consistent: "consistent"
    case .stale: "stale"
    }
  }
}
