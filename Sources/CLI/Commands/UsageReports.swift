import ConsulClient
import Model
import ProconsulSubjects

extension ReportGaps {
  /// Prints warnings on standard error about what may be missing from the report.
  func warn(on console: Console) {
    if !silentAgents.isEmpty {
      console.warn(
        "Some agents report nothing, because they run Consul: \(silentAgents.joined(separator: ", "))")
    }
    if !missingDatacenters.isEmpty {
      console.warn("Some datacenters did not respond: \(missingDatacenters.joined(separator: ", "))")
    }
    for caveat in caveats { console.warn(caveat) }
  }
}

extension Flag where Value == GoDuration? {
  /// A positive duration, which may also be given in days: `30d`.
  static func age(_ name: String, _ help: String) -> Flag {
    Flag(name: name, placeholder: "duration", help: help, defaultValue: nil, shownDefault: nil) {
      text, value throws(FlagValueError) in
      let days = text.hasSuffix("d") ? UInt16(text.dropLast()).map { GoDuration.hours(24 * Int($0)) } : nil
      guard let parsed = days ?? GoDuration(text) else { throw .syntax }
      guard parsed > .zero else { throw .range }
      value = parsed
    }
  }
}

extension Invocation {
  /// Sends a request, and decodes a record from its response.
  func record<Value: Record>(_ type: Value.Type, _ request: APIRequest, orFail failure: String) async throws -> Value {
    try await withClient(failure) { try Value(from: await $0.perform(request).json(), DecodingContext(.api)) }
  }
}
