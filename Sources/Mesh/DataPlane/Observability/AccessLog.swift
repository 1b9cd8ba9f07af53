import Model
import ProconsulMeshRules

/// Formats a line for each request and TCP connection, as `AccessLogs` in proxy-defaults specifies.
final class AccessLog {
  private let format: (StreamInfo, _ now: Int64) -> String
  private let file: LogFile
  private let wallClock: () -> Int64

  init(to file: LogFile, wallClock: @escaping () -> Int64) {
    self.file = file
    self.wallClock = wallClock
    if file.settings.textFormat.isEmpty {
      let evaluate = Self.compile((try? file.settings.envoyLogger())?["logFormat"]?["jsonFormat"] ?? .null)
      format = { evaluate($0, $1).json + "\n" }
    } else {
      let line = FormatString(file.settings.textFormat + "\n")
      format = { line.evaluate($0, now: $1).string ?? "" }
    }
  }

  private static func compile(_ jsonFormat: Dynamic) -> (StreamInfo, Int64) -> Dynamic {
    if let string = jsonFormat.string { return FormatString(string).evaluate }
    guard let members = jsonFormat.object?.map({ ($0.key, compile($0.value)) }) else { return { _, _ in jsonFormat } }
    return { info, now in .object(DynamicObject(members.map { (key: $0, value: $1(info, now)) })) }
  }

  func write(_ info: StreamInfo) { file.append(format(info, wallClock())) }
}
