import Basics
import Testing

@Suite struct LineSplitterTests {
  @Test(arguments: 1...16) func linesAreTheSameWhereverTheStreamIsCut(size: Int) {
    let stream = Array("one\n\ntwo\nunfinished".utf8)
    var splitter = LineSplitter()
    var lines: [[UInt8]] = []
    for start in stride(from: 0, to: stream.count, by: size) {
      lines += splitter.lines(endingIn: Array(stream[start...].prefix(size)))
    }
    #expect(lines == [Array("one".utf8), Array("two".utf8)])
  }
}
