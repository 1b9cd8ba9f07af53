import ConsulClient
import Model

/// Shell completion.
///
/// With `complete -C consul consul`, shells run the program with the typed line in `COMP_LINE` and read one candidate per line
/// of output.
struct Completion {
  let tree: CommandTree
  var environment = Environment([:])
  /// Bash takes `=` as the end of a word, so it wants the value of `-flag=value` alone.
  var splitsAtEquals = false

  /// - Parameters:
  ///   - line: The whole line, including the program's name.
  ///   - point: The byte offset of the cursor; nil for the end.
  func candidates(_ line: String, point: Int? = nil) async -> [String] {
    let bytes = Array(line.utf8)
    let typed = String(decoding: bytes.prefix(max(0, min(point ?? bytes.count, bytes.count))), as: UTF8.self)
    var words = typed.split(separator: " ").map(String.init)
    let last = typed.hasSuffix(" ") || words.isEmpty ? "" : words.removeLast()
    if words.isEmpty { return [] }
    var entries = tree.entries
    for (place, word) in words.enumerated().dropFirst() {
      switch entries.first(where: { $0.name == word })?.node {
      case nil: return []
      case .group(let group): entries = group.entries
      case .command(let make): return await offers(of: make(), after: Array(words[(place + 1)...]), for: last)
      }
    }
    let rootFlags = words.count == 1 ? ["-autocomplete-install", "-autocomplete-uninstall", "--version"] : []
    return (entries.map(\.name) + rootFlags).filter { $0.hasPrefix(last) }.sorted()
  }

  private func offers(of command: Command, after words: [String], for last: String) async -> [String] {
    let flags = command.clientFlags + command.flags
    func flag(_ word: some StringProtocol) -> AnyFlag? {
      word.hasPrefix("-") ? flags.first { $0.name == word.drop { $0 == "-" } } : nil
    }
    func values(_ source: ValueSource?, _ start: String, after words: [String]) async -> [String] {
      let given = (try? FlagParser.parse(words, flags: flags).0) ?? FlagValues()
      let silence = Console(write: { _, _ in }, readInput: { [] })
      let invocation = Invocation(values: given, arguments: [], environment: environment, console: silence)
      let all = (try? await source?.values(start, invocation)) ?? []
      // Shells insert candidates unquoted, and anybody may have chosen these names.
      return all.filter { $0.hasPrefix(start) && $0.utf8.allSatisfy(Self.isPlain) }.sorted()
    }
    if let pending = words.last.flatMap(flag), !pending.isSwitch {
      return await values(pending.valueSource, last, after: words.dropLast())
    }
    if let equals = last.firstIndex(of: "="), let named = flag(last[..<equals]) {
      let found = await values(named.valueSource, String(last[equals...].dropFirst()), after: words)
      return splitsAtEquals ? found : found.map { last[...equals] + $0 }
    }
    if let source = command.argumentSource, !last.hasPrefix("-") { return await values(source, last, after: words) }
    return flags.map { "-\($0.name)" }.filter { $0.hasPrefix(last) }.sorted()
  }

  private static func isPlain(_ byte: UInt8) -> Bool {
    let character = Character(Unicode.Scalar(byte))
    return character.isASCII && (character.isLetter || character.isNumber || "-_./:@+,".contains(character))
  }
}

/// The values that completion offers for a flag or an argument.
struct ValueSource: Sendable {
  /// Gets what was typed of the value, and the flags before it.
  let values: @Sendable (String, Invocation) async throws -> [String]

  static func fixed(_ names: [String]) -> ValueSource { ValueSource { _, _ in names } }

  static let logLevels = fixed(["trace", "debug", "info", "warn", "error"])
  static let services = ValueSource { _, invocation in
    try await read("/v1/catalog/services", invocation).object?.map(\.key) ?? []
  }
  static let nodes = ValueSource { _, invocation in try await names("Node", "/v1/catalog/nodes", invocation) }
  static let datacenters = ValueSource { _, invocation in
    try await read("/v1/catalog/datacenters", invocation).array?.compactMap(\.string) ?? []
  }

  /// The keys and folders up to the next slash. A single folder is opened, because shells end a single candidate with a space.
  static let keys = ValueSource { start, invocation in
    func list(_ prefix: String) async throws -> [String] {
      try await read("/v1/kv/\(prefix)", invocation, ["keys": "", "separator": "/"]).array?.compactMap(\.string) ?? []
    }
    let found = try await list(start)
    guard found.count == 1, found[0].hasSuffix("/"), found[0] != start else { return found }
    return Array(Set(found + (try await list(found[0]))))
  }

  /// One member of each element of a list.
  static func names(_ member: String, _ path: String, _ invocation: Invocation) async throws -> [String] {
    try await read(path, invocation).array?.compactMap { $0[member]?.string } ?? []
  }

  /// The user is waiting at the prompt, so any server may answer, and soon.
  private static func read(_ path: String, _ invocation: Invocation, _ query: KeyValuePairs<String, String> = [:])
    async throws -> Dynamic
  {
    var request = APIRequest("GET", path)
    request.add("stale", "")
    for (name, value) in query { request.add(name, value) }
    return try await invocation.impatientClient(.seconds(1)).perform(request).json()
  }
}
