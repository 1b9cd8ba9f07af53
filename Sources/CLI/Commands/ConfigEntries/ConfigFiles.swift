import ConsulClient
import Model
import ProconsulHCL
import ProconsulMeshRules
import ProconsulSubjects
import ProconsulSystem

/// The config entries in a list of files and directories. Each file holds one entry.
struct ConfigFiles {
  struct File {
    let path: String
    let document: HCLObject
    let entry: ConfigEntry
    let scope: NamedScope

    /// Formats each problem in `message` as `PATH:LINE: MESSAGE`.
    func located(_ message: String, entry title: String = "") -> [String] {
      let nameLine = document.entries.first { $0.key.isSameName(as: "Name") }?.position.line ?? 1
      return ConfigFiles.parts(of: message).map {
        "\(path):\(document.line(about: $0, ignoring: entry.name) ?? nameLine): \(title.isEmpty ? "" : title + ": ")\($0)"
      }
    }
  }

  private(set) var files: [File] = []
  /// The directory arguments that contain no entry file, and the subdirectories that are completely empty, such as a
  /// Git submodule that was not checked out.
  private(set) var emptyFolders: [String] = []
  private var problems: [String] = []
  /// The device and inode of each visited path. Symbolic links can form a loop.
  private var visited: Set<[UInt64]> = []

  /// Reads the files and directories that the command's arguments name.
  ///
  /// - Throws: one `CommandFailure` that lists the problems of all files.
  init(_ invocation: Invocation) throws {
    guard !invocation.arguments.isEmpty else {
      throw CommandFailure("Name at least one file or directory", showsHelp: true)
    }
    for path in invocation.arguments {
      let count = path == "-" ? add(file: path, invocation) : add(path, isNamed: true, invocation)
      if count == 0 { emptyFolders.append(path) }
    }
    guard problems.isEmpty else { throw CommandFailure(undecodable: Lines.join(problems)) }
    if files.isEmpty {
      throw CommandFailure("There is no .hcl or .json file in \(emptyFolders.joined(separator: ", "))")
    }
  }

  /// - Parameter isNamed: whether the user passed the path as an argument, in which case it can have any extension.
  /// - Returns: the number of entry files found; 1 for a file or an argument that was already visited.
  private mutating func add(_ path: String, isNamed: Bool, _ invocation: Invocation) -> Int {
    do throws(SystemError) {
      let status = try FileSystem.status(of: path)
      let isFolder = status.kind == .directory
      let isEntry = status.kind == .regular && [".hcl", ".json"].contains(where: path.lowercased().hasSuffix)
      guard isFolder || isNamed || isEntry else { return 0 }
      guard visited.insert([status.device, status.inode]).inserted else { return isNamed || !isFolder ? 1 : 0 }
      guard isFolder else { return add(file: path, invocation) }
      let prefix = path.hasSuffix("/") ? path : path + "/"
      let names = try FileSystem.names(in: path)
      if names.isEmpty, !isNamed { emptyFolders.append(path) }
      return names.filter { !$0.hasPrefix(".") }.reduce(0) { $0 + add(prefix + $1, isNamed: false, invocation) }
    } catch {
      // A broken link may have pointed to entries. Report it, or those entries would look as if they had been
      // removed.
      problems.append("\(path): \(describe(error))")
      return 1
    }
  }

  private mutating func add(file path: String, _ invocation: Invocation) -> Int {
    var document = HCLObject(entries: [])
    do {
      document = try HCL.parse(try invocation.text(of: path == "-" ? path : "@" + path))
      try document.requireSingleRecord()
      let body = document.plain
      let (entry, notes) = ConfigCommands.storable(try ConfigEntry(body: body, blocks: true, acceptsNamespaces: true))
      for note in notes { invocation.console.warn("\(path): \(note)") }
      files.append(File(path: path, document: document, entry: entry, scope: NamedScope(membersOf: body)))
    } catch let error as HCLError {
      problems.append("\(path):\(error.position.line): \(error)")
    } catch {
      problems += Self.parts(of: "\(error)").map { "\(path):\(document.line(about: $0) ?? 1): \($0)" }
    }
    return 1
  }

  /// Splits a message that lists several problems.
  private static func parts(of message: String) -> [String] {
    let listed = message.split(separator: "\n").map { String($0).trimmed }.filter { $0.hasPrefix("* ") }
    return listed.isEmpty ? [message.trimmed] : listed.map { String($0.dropFirst(2)) }
  }

  /// The request body for `PUT /v1/config-apply`.
  var body: [UInt8] {
    let entries = files.map { file in
      // The encoded record omits a default namespace or partition, but the file may name it explicitly to override
      // the token's.
      let names = [("Namespace", file.scope.namespace), ("Partition", file.scope.partition)]
      let defaults = names.filter { $0.1 == Scope.defaultName }.map { "\"\($0.0)\":\"\(Scope.defaultName)\"," }
      return "{" + defaults.joined() + file.entry.record.json.dropFirst()
    }
    return Array("{\"Entries\":[\(entries.joined(separator: ","))]}".utf8)
  }

  /// Formats the problems that the servers reported, each with the file and line that it refers to.
  func lines(of problems: [ConfigReport.Problem]) -> [String] {
    problems.flatMap { problem -> [String] in
      guard let position = problem.position, files.indices.contains(position) else { return [problem.sentence] }
      let file = files[position]
      var text = problem.text
      if text == ConfigApply.duplicate {
        let namesakes = files[..<position].filter {
          $0.entry.kind == file.entry.kind && $0.entry.name.isSameName(as: file.entry.name)
        }
        if let first = namesakes.first(where: { $0.scope == file.scope }) ?? namesakes.first {
          text += ", here and in \(first.path)"
        }
      }
      return file.located(text, entry: problem.entry)
    }
  }
}
