import Basics
import Model
import ProconsulAgentConfiguration

/// The file `is-a-copy`, in which an agent notes that it has met a live agent with its node ID.
///
/// A service manager restarts the copy again and again, and the copy would take over as soon as the original reboots. A
/// machine that has moved may also meet its former self for a moment. The mark therefore becomes final only when the
/// copy has met the original for some time. The exception is a copy of a Raft log, which is final at once: it lacks
/// whatever the original has acknowledged since.
struct CopyMark {
  private struct Content: Record {
    var nodeID = ""
    var original = ""
    var firstMet = Timestamp()
    var lastMet = Timestamp()
    var hasRaftLog = false

    var isFinal: Bool { hasRaftLog || lastMet.since(firstMet) >= CopyMark.finalAfter }

    static let schema = Schema<Content>("CopyMark") {
      $0.field("NodeID", \.nodeID)
      $0.field("Original", \.original)
      $0.field("FirstMet", \.firstMet)
      $0.field("LastMet", \.lastMet)
      $0.field("HasRaftLog", \.hasRaftLog)
    }
  }

  /// Longer than systemd (90 s) and Kubernetes (30 s) give a process to stop by default.
  private static let finalAfter = GoDuration.minutes(2)

  private let path: String?
  private let nodeID: String
  private let hasConfiguredID: Bool

  init(_ configuration: RuntimeConfiguration, nodeID: String) {
    path = configuration.dataDirectory.isEmpty ? nil : "\(configuration.dataDirectory)/is-a-copy"
    self.nodeID = nodeID
    hasConfiguredID = !configuration.nodeID.isEmpty || !configuration.disableHostNodeID
  }

  private var content: Content? {
    guard let path, let text = try? SmallFile.read(path),
      let found = try? Content(from: Dynamic(json: Array(text.utf8)), DecodingContext(.api)), found.nodeID == nodeID
    else { return nil }
    return found
  }

  /// - Throws: if the mark is final.
  func check() throws(AgentError) {
    guard let path, let content, content.isFinal else { return }
    throw .configuration(
      notice(content.original) + ". If this machine is meant to replace the other one, stop that one and delete \(path)"
    )
  }

  /// Notes a meeting with the original.
  ///
  /// - Returns: the reason why the agent stops.
  func note(_ original: String, hasRaftLog: Bool) -> AgentError {
    let now = WallClock.now()
    let new = Content(
      nodeID: nodeID, original: original, firstMet: content?.firstMet ?? now, lastMet: now, hasRaftLog: hasRaftLog)
    // The agent stops whether or not the disk accepts the mark.
    if let path { try? SmallFile.replace(path, with: new.json) }
    return .configuration(notice(original))
  }

  /// Forgets earlier meetings, after the agent has run as the only holder of its ID.
  func remove() { if let path, content != nil { SmallFile.remove(path) } }

  private func notice(_ original: String) -> String {
    "this machine is a copy of \(original), which was running with the same node ID \(nodeID). Start this agent with an "
      + "empty data directory. To prepare a machine image, stop the agent and empty its data directory before you save "
      + "the image" + (hasConfiguredID ? ", and remove node_id and disable_host_node_id from its configuration" : "")
  }
}
