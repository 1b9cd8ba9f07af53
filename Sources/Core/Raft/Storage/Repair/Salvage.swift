/// The intact entries in the folders `damaged-log-N`. A damaged log is put aside whole, since an entry behind the damage may
/// have no other copy. The folders are deleted once the server has caught up.
struct Salvage: Sendable {
  private struct Place: Sendable {
    var segment: Int
    var offset: Int
    var length: Int
  }

  private static let prefix = "damaged-log-"

  private let disk: any Disk
  private let directory: String
  private var files: [(file: any DiskFile, path: String, salt: UInt64)] = []
  private var places: [LogPosition: Place] = [:]
  private var previousTerms: [LogPosition: Term] = [LogPosition(index: 1, term: 1): 0]
  /// The paths of the folders, oldest first.
  private(set) var folders: [String]
  /// The newest configuration among the entries.
  private(set) var configuration: (position: LogPosition, servers: RaftConfiguration)?

  /// Finds the folders in `directory`, without reading them.
  init(disk: any Disk, directory: String) throws(StorageError) {
    self.disk = disk
    self.directory = directory
    let names = try onDisk { () throws(DiskError) in try disk.list(directory) }
    folders = names.compactMap { $0.hasPrefix(Self.prefix) ? UInt32($0.dropFirst(Self.prefix.count)) : nil }.sorted()
      .map { "\(directory)/\(Self.prefix)\($0)" }
  }

  static func segments(in folder: String, on disk: any Disk) throws(StorageError) -> [ScannedSegment] {
    var segments: [ScannedSegment] = []
    for sequence in try LogSegment.sequences(in: folder, on: disk) {
      segments.append(
        try ScannedSegment(disk: disk, path: folder + "/" + LogSegment.name(sequence: sequence), sequence: sequence))
    }
    return segments
  }

  mutating func load() throws(StorageError) {
    for folder in folders {
      for segment in try Self.segments(in: folder, on: disk) { add(segment) }
    }
  }

  private mutating func add(_ segment: ScannedSegment) {
    guard let file = segment.file else { return }
    files.append((file, segment.path, segment.salt))
    previousTerms.merge(segment.previousTerms) { $1 }
    for record in segment.records where LogEntry.Kind(rawValue: record.kind) != nil {
      places[record.logEnd] = Place(segment: files.count - 1, offset: record.offset, length: record.length)
      if record.kind == LogEntry.Kind.configuration.rawValue, record.logEnd > configuration?.position ?? .start,
        let entry = try? entry(at: record.logEnd), let servers = try? RaftConfiguration(decoding: entry.data)
      {
        configuration = (record.logEnd, servers)
      }
    }
  }

  var runs: [EntryRun] {
    var runs: [EntryRun] = []
    for position in places.keys.sorted() {
      if let run = runs.last, run.term == position.term, run.last + 1 == position.index {
        runs[runs.count - 1].last = position.index
      } else {
        runs.append(
          EntryRun(
            term: position.term, first: position.index, last: position.index, previousTerm: previousTerms[position]))
      }
    }
    return runs.filter(\.isValid)
  }

  /// The first entries of a run, as many as are here and fit into `bytesMax`, but at least one.
  ///
  /// - Throws: if that one cannot be read. If it has been damaged since, `runs` no longer has it.
  mutating func entries(of run: EntryRun, bytesMax: Int) throws(StorageError) -> [LogEntry] {
    var entries: [LogEntry] = []
    var bytes = 0
    for index in run.first...run.last {
      let position = LogPosition(index: index, term: run.term)
      do {
        entries.append(try entry(at: position))
      } catch {
        guard entries.isEmpty else { break }
        if error.isDamage { places[position] = nil }
        throw error
      }
      bytes += entries[entries.count - 1].cost
      if bytes >= bytesMax { break }
    }
    return entries
  }

  private func entry(at position: LogPosition) throws(StorageError) -> LogEntry {
    guard let place = places[position] else { throw .missing(path: "salvaged log entry \(position.index)") }
    let (file, path, salt) = files[place.segment]
    let bytes = try onDisk { () throws(DiskError) in try file.readAroundDamage(place.length, at: place.offset).bytes }
    let entry = bytes.withUnsafeBytes { bytes in
      LogRecord.parse(bytes, at: 0, origin: place.offset, salt: salt).flatMap {
        LogRecord.entry($0, in: bytes, origin: place.offset)
      }
    }
    guard let entry else {
      throw .corrupt(file: path, offset: UInt64(place.offset), reason: "a record's checksum does not match")
    }
    return entry
  }

  // MARK: Folders

  private var freeFolder: String {
    let last = folders.last.flatMap { $0.split(separator: "-").last }.flatMap { UInt64($0) } ?? 0
    return "\(directory)/\(Self.prefix)\(last + 1)"
  }

  mutating func putAside(_ log: String) throws(StorageError) {
    let folder = freeFolder
    try onDisk { () throws(DiskError) in
      try disk.rename(log, to: folder)
      try disk.synchronizeDirectory(directory)
    }
    folders.append(folder)
  }

  /// Keeps the records of a torn batch that lie behind the tear.
  mutating func keep(_ torn: LoadedLog.TornBatch) throws(StorageError) {
    guard let (sequence, start, rest) = torn.remains else { return }
    let folder = freeFolder
    folders.append(folder)
    try onDisk { () throws(DiskError) in
      try disk.createDirectory(folder)
      let file = try disk.open(folder + "/" + LogSegment.name(sequence: sequence), .create)
      try file.write(start, at: 0)
      try file.write(rest, at: UInt64(torn.offset))
      try file.synchronize()
      try disk.synchronizeDirectory(folder)
      try disk.synchronizeDirectory(directory)
    }
  }

  /// Renames the folders to `discarded-log-N`. Nothing reads them any more, but they may have the only copy of entries that
  /// an operator has given up.
  func retire() throws(StorageError) {
    try onDisk { () throws(DiskError) in
      var number = 0
      for folder in folders {
        var target: String
        repeat {
          number += 1
          target = "\(directory)/discarded-log-\(number)"
        } while try disk.exists(target)
        try disk.rename(folder, to: target)
      }
      try disk.synchronizeDirectory(directory)
    }
  }

  /// Folders that cannot be removed are removed at the next start.
  mutating func remove() throws(StorageError) {
    let doomed = folders
    files = []
    places = [:]
    previousTerms = [:]
    folders = []
    guard !doomed.isEmpty else { return }
    try onDisk { () throws(DiskError) in
      for folder in doomed { try disk.removeFolder(folder) }
      try disk.synchronizeDirectory(directory)
    }
  }
}
