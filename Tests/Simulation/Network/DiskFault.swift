import Basics
import Synchronization

@testable import ProconsulRaft

/// What happens to data that a disk has already stored.
enum DiskFault: CaseIterable {
  case flippedBit, zeroedBlock, unreadableBlock, lostWrite, misplacedWrite, truncatedFile, deletedFile, deletedFolder

  /// Whether a running server goes on writing to a file that is gone.
  var deletes: Bool { self == .deletedFile || self == .deletedFolder }
}

extension SimulatedDisk.State {
  static let raft = "/data/raft"

  /// - Returns: what was done; nil if there was nothing to damage.
  mutating func suffer(_ fault: DiskFault, using random: inout SeededRandom) -> String? {
    let paths = names.keys.filter { $0.hasPrefix(Self.raft + "/") && !$0.contains(".tmp") }.sorted()
    let files = paths.filter { self[$0]?.content.isEmpty == false }
    // Most often the segment that is being written.
    let newest = files.last { $0.contains("/log/") && self[$0]?.content.dropFirst(4096).contains { $0 != 0 } == true }
    guard let path = (Bool.random(using: &random) ? newest : nil) ?? files.randomElement(using: &random),
      let inode = self[path]
    else { return nil }
    let end = (inode.content.lastIndex { $0 != 0 } ?? 0) + 1
    let nearEnd = Int.random(in: 0..<3, using: &random) == 0
    let start = nearEnd ? max(0, end - 200) : end > 4096 && Int.random(in: 0..<8, using: &random) > 0 ? 4096 : 0
    let offset = Int.random(in: start..<end, using: &random)
    let size = [512, 4096].randomElement(using: &random) ?? 512
    let block = (offset / size * size)..<min((offset / size + 1) * size, inode.content.count)
    switch fault {
    case .flippedBit:
      self[path]?.overwrite([inode.content[offset] ^ 1 << UInt8.random(in: 0..<8, using: &random)], at: offset)
    case .zeroedBlock, .unreadableBlock:
      let page = (offset / 4096 * 4096)..<min((offset / 4096 + 1) * 4096, inode.content.count)
      let range = fault == .zeroedBlock ? block : page
      self[path]?.overwrite([UInt8](repeating: 0, count: range.count), at: range.lowerBound)
      if fault == .unreadableBlock { self[path]?.unreadable.append(range) }
    case .lostWrite, .misplacedWrite:
      guard
        let write = nearEnd
          ? inode.history.suffix(2).randomElement(using: &random) : inode.history.randomElement(using: &random),
        inode.content.dropFirst(write.offset).starts(with: write.bytes)
      else { return nil }
      self[path]?.overwrite(write.former, at: write.offset)
      if fault == .misplacedWrite { self[path]?.overwrite(write.bytes, at: block.lowerBound) }
      return "\(fault) of \(write.bytes.count) bytes at \(write.offset) of \(path), to \(block.lowerBound)"
    case .truncatedFile:
      self[path]?.content = Array(inode.content.prefix(offset))
      self[path]?.durable = Array(inode.durable.prefix(offset))
    case .deletedFile: delete(path)
    case .deletedFolder:
      let folders = paths.filter { names[$0] == .directory } + [Self.raft, Self.raft]
      guard let folder = folders.randomElement(using: &random) else { return nil }
      delete(folder)
      return "\(fault) \(folder)"
    }
    return "\(fault) at \(offset) of \(path)"
  }

  mutating func delete(_ path: String) {
    func isKept(_ name: String) -> Bool { name != path && !name.hasPrefix(path + "/") }
    names = names.filter { isKept($0.key) }
    durableNames = durableNames.filter { isKept($0.key) }
    pendingNames = pendingNames.filter { isKept($0.key) }.mapValues { changes in
      changes.filter {
        switch $0 {
        case .set(let name, _), .clear(let name), .move(_, let name): isKept(name)
        }
      }
    }
  }

  private subscript(path: String) -> SimulatedDisk.Inode? {
    get { if case .file(let id)? = names[path] { files[id] } else { nil } }
    set { if case .file(let id)? = names[path] { files[id] = newValue } }
  }
}

extension SimulatedDisk.Inode {
  /// Without changing the size.
  fileprivate mutating func overwrite(_ bytes: [UInt8], at offset: Int) {
    for (position, byte) in zip(offset..., bytes) {
      if position < content.count { content[position] = byte }
      if position < durable.count { durable[position] = byte }
    }
  }
}

/// What a server would find on its disk.
struct DiskSurvey {
  private(set) var entries: Set<LogPosition> = []
  /// The index of the newest intact snapshot.
  private(set) var snapshot: LogIndex = 0
  /// The segment and offset up to which the files show that the log once went.
  private(set) var evidence = (segment: UInt64.max, offset: Int.max)

  init(_ state: SimulatedDisk.State, withSalvage: Bool = true) throws {
    let disk = SimulatedDisk(seed: 0)
    disk.state.withLock {
      $0.files = state.files
      $0.names = state.names
    }
    let raft = SimulatedDisk.State.raft
    snapshot = try FileSnapshots(disk: disk, directory: raft + "/snapshots").newestUsable().snapshot?.index ?? 0
    for folder in (withSalvage ? try Salvage(disk: disk, directory: raft).folders : []) + [raft + "/log"] {
      let segments = try Salvage.segments(in: folder, on: disk)
      for segment in segments { entries.formUnion(segment.records.filter { !$0.isControl }.map(\.logEnd)) }
      guard folder == raft + "/log" else { continue }
      evidence = segments.compactMap { Self.evidence(in: $0, on: disk) }.max(by: <) ?? evidence
    }
  }

  private static func evidence(in segment: ScannedSegment, on disk: SimulatedDisk) -> (UInt64, Int)? {
    guard let file = segment.file,
      (try? LogSegment.header(of: file, path: segment.path, sequence: segment.sequence)) != nil
    else { return (segment.sequence, .max) }
    if let successor = segment.mark?.successor, successor > 0 {
      let path = segment.path.dropLast(LogSegment.name(sequence: 0).count) + LogSegment.name(sequence: successor)
      if disk.content(of: String(path)) == nil { return (.max, .max) }
    }
    let end = max(segment.records.last?.next ?? 0, segment.mark?.batch.upperBound ?? 0)
    return end > LogSegment.recordsStart ? (segment.sequence, end) : nil
  }
}
