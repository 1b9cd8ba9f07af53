import Model
import ProconsulCloudJoin

/// Converts merged values to the types of `RuntimeConfiguration` and collects invalid ones.
struct SettingReader {
  let values: SettingValues
  private let template: AddressTemplate
  /// One message per invalid value, with its path.
  private(set) var problems: [String] = []
  /// One message per option whose template yields nothing.
  private(set) var warnings: [String] = []

  init(_ values: SettingValues, interfaces: [NetworkInterface]) {
    self.values = values
    template = AddressTemplate(interfaces: interfaces)
  }

  mutating func problem(_ message: String) { problems.append(message) }

  // MARK: Scalars

  func bool(_ path: String) -> Bool { values.bool(path) }
  func int(_ path: String) -> Int { values.int(path) }
  func double(_ path: String) -> Double { values.double(path) }
  func string(_ path: String) -> String { values.string(path) }
  func strings(_ path: String) -> [String] { values.strings(path) }
  func stringMap(_ path: String) -> [String: String] { values.stringMap(path) }

  mutating func duration(_ path: String) -> GoDuration { duration(values.string(path), named: path) }

  mutating func duration(_ text: String, named path: String) -> GoDuration {
    if text.isEmpty { return .zero }
    if let duration = GoDuration(text) { return duration }
    problem("\(path): invalid duration: \"\(text)\": \(GoDuration.reason(text))")
    return .zero
  }

  /// An interval; must be greater than zero.
  mutating func interval(_ path: String) -> GoDuration {
    let interval = duration(path)
    if interval <= .zero { problem("\(path): invalid duration: \"\(interval)\": must be greater than zero") }
    return interval
  }

  /// A timeout, or zero for none.
  mutating func timeout(_ path: String) -> GoDuration {
    let timeout = duration(path)
    if timeout < .zero { problem("\(path): invalid duration: \"\(timeout)\": use 0s for no timeout") }
    return timeout
  }

  mutating func durationMap(_ path: String) -> [String: GoDuration] {
    var result: [String: GoDuration] = [:]
    for (key, value) in values.object(path) { result[key] = duration(value.string ?? "", named: "\(path)[\"\(key)\"]") }
    return result
  }

  /// A port; any negative number becomes -1, which disables the listener.
  mutating func port(_ path: String, default defaultPort: Int = -1) -> Int {
    let port = values.optionalInt(path) ?? defaultPort
    if port > 65535 { problem("\(path): invalid port: \(port)") }
    return max(port, -1)
  }

  /// One of the cases of an enumeration.
  mutating func choice<Choice: RawRepresentable & CaseIterable>(_ path: String, as type: Choice.Type) -> Choice?
  where Choice.RawValue == String {
    let text = values.string(path)
    if let choice = Choice(rawValue: text) { return choice }
    let known = Choice.allCases.map(\.rawValue).joined(separator: ", ")
    problem("\(path): invalid value: \"\(text)\", must be one of: \(known)")
    return nil
  }

  mutating func networks(_ path: String) -> [CIDR] {
    values.strings(path).compactMap { text in
      if let network = CIDR(text) { return network }
      problem("\(path): invalid cidr: \(text)")
      return nil
    }
  }

  // MARK: Addresses

  /// An address or Unix socket, without the port.
  enum Host: Equatable {
    case ip(IPAddress)
    case unix(path: String)

    func with(port: Int) -> ListenAddress {
      switch self {
      case .ip(let address): .ip(address, port: port)
      case .unix(let path): .unix(path: path)
      }
    }
  }

  /// The words of an option after template expansion.
  mutating func words(_ path: String) -> [String] { words(of: values.string(path), named: path) }

  private mutating func words(of text: String, named path: String) -> [String] {
    do {
      let words = try template.resolve(text).split(whereSeparator: \.isWhitespace).map(String.init)
      if words.isEmpty, text.contains("{{") { warnAboutEmptyTemplate(text, named: path) }
      return words
    } catch {
      problem("\(path): error parsing \"\(Redaction.hidden(inJoinAddress: text))\": \(error)")
      return []
    }
  }

  private mutating func warnAboutEmptyTemplate(_ text: String, named path: String) {
    let effect =
      path == "client_addr" ? "so HTTP, DNS and gRPC listen only where `addresses` says" : "so it has no effect"
    let warning =
      "\(path): the template \(Redaction.hidden(inJoinAddress: text)) yields no address on this machine, \(effect). "
      + "Compare it with the output of `ip address`"
    if !warnings.contains(warning) { warnings.append(warning) }
  }

  /// Several addresses, separated by spaces.
  mutating func hosts(_ path: String) -> [Host] {
    words(path).compactMap { host($0, named: path) }
  }

  private mutating func host(_ word: String, named path: String) -> Host? {
    if word.hasPrefix("unix://") { return .unix(path: String(word.dropFirst("unix://".count))) }
    if let address = IPAddress(word) { return .ip(address) }
    problem("\(path): invalid ip address: \(word)")
    return nil
  }

  /// One IP address, or nil if the option is empty.
  mutating func address(_ path: String) -> IPAddress? {
    let words = words(path)
    guard let first = words.first else { return nil }
    guard words.count == 1 else {
      problem("\(path): multiple addresses found: \(words.joined(separator: " "))")
      return nil
    }
    switch host(first, named: path) {
    case .ip(let address): return address
    case .unix: problem("\(path) cannot be a unix socket")
    case nil: break
    }
    return nil
  }

  /// Strings with templates expanded; a template may expand to several. Duplicates are dropped. Queries of cloud auto-join are
  /// kept as they are.
  mutating func expandedStrings(_ path: String) -> [String] {
    var seen: Set<String> = []
    var result: [String] = []
    for text in values.strings(path) {
      let parts = text.contains("{{") && !JoinEntry.isQuery(text) ? words(of: text, named: path) : [text]
      result += parts.filter { seen.insert($0).inserted }
    }
    return result
  }
}
