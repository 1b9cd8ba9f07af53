import ProconsulSystem

/// Collects consecutive names and short values of a record on the stack. Appending bytes to the writer's array takes about 100
/// instructions, however few they are.
struct MessagePackRun {
  private static var capacity: Int { 256 }

  private let start: UnsafeMutableRawPointer
  private var count = 0

  @inline(__always)
  static func write(to writer: inout MessagePackWriter, _ body: (inout MessagePackRun, inout MessagePackWriter) -> Void)
  {
    withUnsafeTemporaryAllocation(byteCount: capacity, alignment: 1) { memory in
      guard let start = memory.baseAddress else { preconditionFailure("the capacity is not zero") }
      var run = MessagePackRun(start: start)
      body(&run, &writer)
      run.flush(to: &writer)
    }
  }

  @inline(__always)
  mutating func append(_ byte: UInt8, _ writer: inout MessagePackWriter) {
    if count == Self.capacity { flush(to: &writer) }
    start.storeBytes(of: byte, toByteOffset: count, as: UInt8.self)
    count &+= 1
  }

  @inline(__always)
  mutating func append(_ bytes: UnsafeRawBufferPointer, _ writer: inout MessagePackWriter) {
    guard let source = bytes.baseAddress, bytes.count <= Self.capacity &- count else {
      flush(to: &writer)
      return writer.raw(bytes)
    }
    Platform.copy(bytes.count, from: source, to: start + count)
    count &+= bytes.count
  }

  /// Passes the collected bytes to the writer. Call this before writing to the writer directly.
  @inline(__always)
  mutating func flush(to writer: inout MessagePackWriter) {
    checkInvariant(count <= Self.capacity, "the run stays within its stack buffer")
    if count > 0 { writer.raw(UnsafeRawBufferPointer(start: start, count: count)) }
    count = 0
  }

  // MARK: Values, in the same formats as `MessagePackWriter` gives them

  @inline(__always)
  mutating func bool(_ value: Bool, _ writer: inout MessagePackWriter) { append(value ? 0xC3 : 0xC2, &writer) }

  @inline(__always)
  mutating func integer(_ value: some FixedWidthInteger, _ writer: inout MessagePackWriter) {
    if value >= 0, value <= 0x7F { return append(UInt8(value), &writer) }
    flush(to: &writer)
    writer.integer(value)
  }

  @inline(__always)
  mutating func string(_ text: String, _ writer: inout MessagePackWriter) {
    if text.isEmpty { return append(0xA0, &writer) }
    text.withWireBytes { bytes in
      guard bytes.count < 32 else {
        flush(to: &writer)
        return writer.raw(header: bytes.count, bytes)
      }
      append(0xA0 | UInt8(bytes.count), &writer)
      append(bytes, &writer)
    }
  }
}
