import Testing

@testable import ProconsulCodec

/// The padding moves each value across the end of the run's buffer.
@Test func aRunWritesTheSameBytesAsTheWriter() {
  let numbers: [Int64] = [.min, -33, -1, 0, 127, 128, .max]
  let texts = ["", "é", String(wire: [0xFF]), String(repeating: "a", count: 31), String(repeating: "a", count: 32)]
  for length in 200...260 {
    let padding = [UInt8](repeating: 0xC0, count: length)
    for text in texts {
      for number in numbers {
        var direct = MessagePackWriter()
        direct.raw(padding)
        direct.string(text)
        direct.integer(number)
        direct.bool(number > 0)
        var collected = MessagePackWriter()
        MessagePackRun.write(to: &collected) { run, writer in
          padding.withUnsafeBytes { run.append($0, &writer) }
          run.string(text, &writer)
          run.integer(number, &writer)
          run.bool(number > 0, &writer)
        }
        #expect(collected.bytes == direct.bytes)
      }
    }
  }
}
