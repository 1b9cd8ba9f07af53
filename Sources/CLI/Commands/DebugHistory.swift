import Basics
import ConsulClient
import Model
import ProconsulAgentConfiguration
import ProconsulFiles
import ProconsulProcesses
import ProconsulSystem
import ProconsulTelemetry
import Subprocess

/// The past log for `consul debug -since`. Agents do not serve it, so it comes from this machine: from the agent's `log_file`
/// and from the systemd journal.
struct DebugHistory {
  /// The limit for each source; the newest lines are kept.
  private static let bytesMax = 64 << 20
  private static let journalLinesMax = 200_000

  let start: Timestamp

  /// Whether the address leads to this machine.
  static func isLocal(_ address: AgentAddress) -> Bool {
    guard case .host(let host, _) = address.endpoint else { return true }
    guard let ip = IPAddress(host) else { return host == "localhost" || host == HostEnvironment.thisHost.hostName() }
    return ip.isLoopback || NetworkInterface.ofThisHost().contains { $0.address == ip }
  }

  /// Adds `past.log` and `journal.log`, if they have lines. A source that fails does not stop the other.
  ///
  /// - Parameter logFile: the agent's `log_file`; empty if it has none.
  func capture(logFile: String, into files: DebugFiles, _ console: Console) async {
    var sources: [(name: String, lines: [UInt8])] = []
    do {
      if !logFile.isEmpty { sources.append(("past.log", try lines(inLogFile: logFile))) }
    } catch {
      console.err("[WARN] no past.log: \(error)")
    }
    sources.append(("journal.log", await journal()))
    sources.removeAll { $0.lines.isEmpty }
    for (name, lines) in sources { files.set(name, lines) }
    if sources.isEmpty {
      console.err(
        "[WARN] no log lines since \(start) in the agent's log_file or in the journal that this user may read")
    }
  }

  private func lines(inLogFile path: String) throws -> [UInt8] {
    let names = LogFileNames(path)
    let rotated = names.ours(try HostEnvironment.thisHost.list(names.directory)).map { "\(names.directory)/\($0)" }
    var filter = RecentLines(since: start, bytesMax: Self.bytesMax)
    for path in rotated + [names.current] {
      guard let status = try? FileSystem.status(of: path), status.kind == .regular,
        status.modified.seconds >= start.unixSeconds
      else { continue }
      try Files.forEachPiece(of: path) { filter.add($0) }
      filter.endFile()
    }
    return filter.bytes
  }

  /// Empty on machines without systemd.
  private func journal() async -> [UInt8] {
    let arguments = [
      "--unit=consul.service", "--unit=proconsul.service", "--since=@\(max(start.unixSeconds, 0))",
      "--lines=\(Self.journalLinesMax)", "--output=short-iso", "--quiet", "--no-pager",
    ]
    let result = try? await Subprocess.run(
      .name("journalctl"), arguments: Arguments(arguments), input: .nullDevice(),
      output: .bytes(limit: Self.bytesMax * 4),
      error: .discarded)
    return result.map { Array($0.standardOutput.suffix(Self.bytesMax)) } ?? []
  }
}

/// Selects the lines of a log, in text or JSON, from a point in time on.
struct RecentLines {
  private static let lineBytesMax = 1 << 20
  private static let newline = UInt8(ascii: "\n")

  private let start: Timestamp
  private let bytesMax: Int
  private var kept: [UInt8] = []
  private var line: [UInt8] = []
  /// A line without a time continues the one before.
  private var isRecent = false

  init(since start: Timestamp, bytesMax: Int) {
    self.start = start
    self.bytesMax = bytesMax
  }

  /// The newest whole lines that fit.
  var bytes: [UInt8] {
    kept.count <= bytesMax ? kept : Array(kept.suffix(bytesMax + 1).drop { $0 != Self.newline }.dropFirst())
  }

  mutating func add(_ piece: some Collection<UInt8>) {
    for (number, part) in piece.split(separator: Self.newline, omittingEmptySubsequences: false).enumerated() {
      if number > 0 { endLine() }
      line += part.prefix(Self.lineBytesMax - line.count)
    }
  }

  mutating func endFile() {
    if !line.isEmpty { endLine() }
    isRecent = false
  }

  private mutating func endLine() {
    if let time = Self.time(of: String(decoding: line, as: UTF8.self)) { isRecent = time >= start }
    if isRecent { kept += line + [Self.newline] }
    line.removeAll(keepingCapacity: true)
    if kept.count > 2 * bytesMax { kept = bytes }
  }

  private static func time(of line: String) -> Timestamp? {
    let field = line.hasPrefix("{") ? line.firstRange(of: "\"@timestamp\":\"") : nil
    var text = String(line[(field?.upperBound ?? line.startIndex)...].prefix { $0 != " " && $0 != "\"" })
    // Text logs write the offset of their time zone as +0100.
    if let sign = text.suffix(5).first, "+-".contains(sign), text.count > 5 {
      text.insert(":", at: text.index(text.endIndex, offsetBy: -2))
    }
    return Timestamp(text)
  }
}
