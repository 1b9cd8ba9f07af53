import NIOCore
import Testing

@testable import Basics

@Test(arguments: [(0, false), (100, false), (8191, false), (8192, true), (32_768, true)])
func onlyALargePartOfABufferKeepsItsStorage(count: Int, keepsStorage: Bool) {
  var buffer = ByteBufferAllocator().buffer(capacity: 32_768)
  buffer.writeBytes((0..<count).map { UInt8(truncatingIfNeeded: $0) })
  #expect(buffer.compacted == buffer)
  #expect((buffer.compacted.storageCapacity == buffer.storageCapacity) == keepsStorage)
}
