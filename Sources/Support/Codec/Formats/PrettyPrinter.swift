import ProconsulSystem

/// Indents compact JSON like Go's encoder: `": "` after names, empty arrays and objects on one line, and a final
/// newline.
package struct PrettyPrinter: ~Copyable {
  private var base: UnsafeMutablePointer<UInt8>
  package private(set) var count = 0
  private var capacity = 1024
  private let indent: (byte: UInt8, count: Int)
  /// The nesting depth at the end of the last chunk.
  private var depth = 0

  /// - Parameter indent: spaces or tabs, for each level.
  package init(indent: String = "    ") {
    self.indent = (indent.utf8.first ?? 0x20, indent.utf8.count)
    base = .allocate(capacity: capacity)
  }

  deinit { base.deallocate() }

  /// The last output.
  package var bytes: UnsafeRawBufferPointer { UnsafeRawBufferPointer(start: base, count: count) }

  /// - Parameters:
  ///   - isFirst: false if this chunk continues the previous one, after an element.
  ///   - isLast: false if more chunks follow.
  package mutating func format(_ json: UnsafeRawBufferPointer, isFirst: Bool = true, isLast: Bool = true) {
    count = 0
    if isFirst { depth = 0 }
    var index = 0
    while index < json.count {
      let byte = json[index]
      switch byte {
      case UInt8(ascii: "\""):
        let end = endOfString(json, from: index)
        append(UnsafeRawBufferPointer(rebasing: json[index..<end]))
        index = end
        continue
      case UInt8(ascii: "{"), UInt8(ascii: "["):
        append(byte)
        // In ASCII, both closing brackets come two after their opening ones.
        if index + 1 < json.count, json[index + 1] == byte &+ 2 {
          append(json[index + 1])
          index += 1
        } else {
          depth += 1
          lineBreak(depth)
        }
      case UInt8(ascii: "}"), UInt8(ascii: "]"):
        depth -= 1
        lineBreak(depth)
        append(byte)
      case UInt8(ascii: ","):
        append(byte)
        lineBreak(depth)
      case UInt8(ascii: ":"):
        append(byte)
        append(0x20)
      case 0x20, 0x0A, 0x0D, 0x09: break
      default: append(byte)
      }
      index += 1
    }
    if isLast { append(0x0A) }
  }

  /// The offset after the closing quote of the string at `start`.
  private func endOfString(_ json: UnsafeRawBufferPointer, from start: Int) -> Int {
    guard let first = json.baseAddress else { return json.count }
    var index = start + 1
    while index < json.count {
      guard let found = Platform.find(0x22, in: first + index, count: json.count - index) else { return json.count }
      let quote = found - first
      var backslashes = 0
      while quote - backslashes - 1 > start, json[quote - backslashes - 1] == UInt8(ascii: "\\") { backslashes += 1 }
      index = quote + 1
      if backslashes % 2 == 0 { return index }
    }
    return json.count
  }

  private mutating func lineBreak(_ depth: Int) {
    let pad = max(depth, 0) &* indent.count
    reserve(pad &+ 1)
    base[count] = 0x0A
    (base + count + 1).initialize(repeating: indent.byte, count: pad)
    count &+= pad &+ 1
  }

  @inline(__always)
  private mutating func append(_ byte: UInt8) {
    reserve(1)
    base[count] = byte
    count &+= 1
  }

  private mutating func append(_ bytes: UnsafeRawBufferPointer) {
    guard let start = bytes.baseAddress else { return }
    reserve(bytes.count)
    Platform.copy(bytes.count, from: start, to: base + count)
    count &+= bytes.count
  }

  @inline(__always)
  private mutating func reserve(_ extra: Int) {
    if count &+ extra > capacity { grow(extra) }
  }

  @inline(never)
  private mutating func grow(_ extra: Int) {
    capacity = max(capacity * 2, count + extra)
    let larger = UnsafeMutablePointer<UInt8>.allocate(capacity: capacity)
    larger.update(from: base, count: count)
    base.deallocate()
    base = larger
  }
}

/// Indents compact JSON, without a final newline.
package func prettyJSON(_ compact: UnsafeRawBufferPointer, indent: String = "    ") -> [UInt8] {
  var printer = PrettyPrinter(indent: indent)
  printer.format(compact, isLast: false)
  return Array(printer.bytes)
}
