import NIOCore
import Testing
@testable import ProconsulDataPlane

@Suite struct TunnelFrameTests {
  /// The data of the frames, with each signal as its name in brackets.
  private func decode(_ bytes: [UInt8], inPartsOf size: Int) throws -> String {
    var decoder = TunnelFrameDecoder()
    var text = ""
    for start in stride(from: 0, to: bytes.count, by: size) {
      var part = ByteBuffer(bytes: bytes[start...].prefix(size))
      while let frame = try decoder.next(from: &part) {
        switch frame {
        case .data(let data): text += String(buffer: data)
        case .signal(let signal): text += "[\(signal)]"
        }
      }
    }
    return text
  }

  @Test(arguments: 1...9) func framesMayArriveInAnyParts(size: Int) throws {
    let long = String(repeating: "x", count: 258)
    let parts: [[UInt8]] = [
      [1, 0, 0, 0], [0, 0, 0, 2], Array("ab".utf8), [0, 0, 0, 0], [0, 0, 1, 2], Array(long.utf8), [3, 0, 0, 0],
      [4, 0, 0, 0],
    ]
    #expect(try decode(Array(parts.joined()), inPartsOf: size) == "[open]ab\(long)[end][ready]")
  }

  @Test(arguments: [[5, 0, 0, 0], [255, 255, 255, 255], [3, 0, 0, 1]] as [[UInt8]])
  func anUnknownKindOrASignalWithDataIsRefused(bytes: [UInt8]) {
    #expect(throws: TunnelFrameDecoder.Malformed.self) { try decode(bytes, inPartsOf: 4) }
  }
}
