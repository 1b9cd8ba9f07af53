import Model
import ProconsulKernel
import ProconsulOperator

extension Examination {
  /// The rate in requests per second below which a caller's samples are too few to be meaningful.
  private static let busyRate = 10
  private static let namedMax = 3

  /// Reports the tokens and addresses that send the most requests to the servers. Empty if no caller sends many.
  var callers: [Finding] {
    let all = reports.flatMap { $0.vitals?.busiest ?? [] }
    let named = busiest("token", among: all, by: \.accessorID) + busiest("address", among: all, by: \.address)
    if named.isEmpty { return [] }
    return [Finding("callers", .passing, "Most requests come from \(named.joined(separator: ", ")).")]
  }

  private func busiest(_ kind: String, among all: [BusyCaller], by name: (BusyCaller) -> String) -> [String] {
    let totals = Dictionary(grouping: all, by: name).compactMap { name, parts -> (name: String, caller: BusyCaller)? in
      guard !name.isEmpty, var caller = parts.max(by: { $0.perSecond < $1.perSecond }) else { return nil }
      caller.perSecond = parts.reduce(0) { $0 + $1.perSecond }
      return caller.perSecond >= Self.busyRate ? (name, caller) : nil
    }
    return totals.sorted { ($1.caller.perSecond, $0.name) < ($0.caller.perSecond, $1.name) }.prefix(Self.namedMax).map {
      "\(kind) \($0.name) (\($0.caller.perSecond)/s, mostly \($0.caller.operation.printable()))"
    }
  }

  /// Reports active throttles as a warning, because a throttle lasts until it is deleted.
  var throttles: [Finding] {
    let all = Set(
      reports.flatMap { $0.vitals?.throttles ?? [] }.map { "\($0.target?.description ?? "") to \($0.rate)/s" })
    if all.isEmpty { return [] }
    return [
      Finding(
        "throttles", .warning, "An operator has throttled \(list(Array(all))).",
        remedy: "Once the cause is fixed, run `consul operator throttle delete`.")
    ]
  }
}
