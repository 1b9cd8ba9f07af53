import Model
import ProconsulLibYAML

/// Reads the first document of a YAML text as the values that JSON has. Scalars are strings, apart from null and booleans.
struct YAMLDocument {
  private static let depthMax = 32
  /// With aliases expanded.
  private static let valueMax = 100_000
  private static let tooComplex = DiscoveryError("the document is too deeply nested or has too many values")

  private enum Event {
    case scalar(Dynamic, text: String)
    case alias(String)
    case sequenceStart
    case mappingStart
    /// Of a sequence, a mapping or the text.
    case end
  }

  private let parser: UnsafeMutablePointer<yaml_parser_t>
  /// Each with the number of values in it.
  private var anchors: [String: (value: Dynamic, count: Int)] = [:]
  private var valueCount = 0

  static func parse(_ text: String) throws(DiscoveryError) -> Dynamic {
    if let json = try? Dynamic(json: Array(text.utf8)) { return json }
    // The parser keeps pointers to itself and to its input.
    let parser = UnsafeMutablePointer<yaml_parser_t>.allocate(capacity: 1)
    defer { parser.deallocate() }
    guard yaml_parser_initialize(parser) == 1 else { throw DiscoveryError("out of memory") }
    defer { yaml_parser_delete(parser) }
    let input = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: text.utf8.count + 1)
    defer { input.deallocate() }
    _ = input.initialize(fromContentsOf: text.utf8)
    yaml_parser_set_input_string(parser, input.baseAddress, text.utf8.count)
    var document = YAMLDocument(parser: parser)
    return try document.value(depth: 0) ?? .null
  }

  private init(parser: UnsafeMutablePointer<yaml_parser_t>) { self.parser = parser }

  /// The next value; nil at the end of what encloses it.
  private mutating func value(depth: Int) throws(DiscoveryError) -> Dynamic? {
    let (event, anchor) = try nextEvent()
    let countBefore = valueCount
    guard depth <= Self.depthMax else { throw Self.tooComplex }
    let value: Dynamic
    switch event {
    case .end: return nil
    case .scalar(let scalar, _): value = scalar
    case .alias(let name):
      guard let known = anchors[name] else { throw DiscoveryError("an alias is undefined") }
      valueCount += known.count
      value = known.value
    case .sequenceStart:
      var elements: [Dynamic] = []
      while let element = try self.value(depth: depth + 1) { elements.append(element) }
      value = .array(elements)
    case .mappingStart: value = .object(try members(depth: depth + 1))
    }
    valueCount += 1
    guard valueCount <= Self.valueMax else { throw Self.tooComplex }
    if let anchor { anchors[anchor] = (value, valueCount - countBefore) }
    return value
  }

  private mutating func members(depth: Int) throws(DiscoveryError) -> DynamicObject {
    // The last member of a name counts, so merged members (`<<`) come first, and the earliest source last.
    var merged: [(key: String, value: Dynamic)] = []
    var members: [(key: String, value: Dynamic)] = []
    var names: Set<String> = []
    while let name = try nextKey() {
      guard names.insert(name).inserted else { throw DiscoveryError("invalid YAML: a mapping repeats a key") }
      let member = try value(depth: depth) ?? .null
      if name == "<<" {
        merged += (member.array ?? [member]).reversed().flatMap { $0.object?.members ?? [] }
      } else {
        members.append((name, member))
      }
    }
    return DynamicObject(merged + members)
  }

  private func nextKey() throws(DiscoveryError) -> String? {
    switch try nextEvent().event {
    case .scalar(_, let text): return text
    case .end: return nil
    default: throw DiscoveryError("a key is not a string")
    }
  }

  private func nextEvent() throws(DiscoveryError) -> (event: Event, anchor: String?) {
    var event = yaml_event_t()
    guard yaml_parser_parse(parser, &event) == 1 else {
      let problem = parser.pointee.problem.map { String(cString: $0) } ?? "out of memory"
      throw DiscoveryError("invalid YAML in line \(parser.pointee.problem_mark.line + 1): \(problem)")
    }
    defer { yaml_event_delete(&event) }
    func name(_ anchor: UnsafeMutablePointer<UInt8>?) -> String? { anchor.map { String(cString: $0) } }
    switch event.type {
    case YAML_STREAM_START_EVENT, YAML_DOCUMENT_START_EVENT: return try nextEvent()
    case YAML_SCALAR_EVENT:
      let scalar = event.data.scalar
      let text = String(decoding: UnsafeBufferPointer(start: scalar.value, count: scalar.length), as: UTF8.self)
      let value = scalar.style == YAML_PLAIN_SCALAR_STYLE ? Self.plain(text) : .string(text)
      return (.scalar(value, text: text), name(scalar.anchor))
    case YAML_ALIAS_EVENT: return (.alias(name(event.data.alias.anchor) ?? ""), nil)
    case YAML_SEQUENCE_START_EVENT: return (.sequenceStart, name(event.data.sequence_start.anchor))
    case YAML_MAPPING_START_EVENT: return (.mappingStart, name(event.data.mapping_start.anchor))
    default: return (.end, nil)
    }
  }

  private static func plain(_ text: String) -> Dynamic {
    switch text {
    case "", "~", "null", "Null", "NULL": .null
    case "true", "True", "TRUE": true
    case "false", "False", "FALSE": false
    default: .string(text)
    }
  }
}
