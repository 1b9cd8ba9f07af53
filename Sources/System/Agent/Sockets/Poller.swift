#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// Lets one thread wait for a few sockets, and for other threads to wake it.
package final class Poller: Sendable {
  /// What is wanted of a descriptor, or what it is ready for.
  package struct Event: Sendable {
    package var descriptor: Int32
    package var reads: Bool
    package var writes: Bool

    package init(descriptor: Int32, reads: Bool, writes: Bool) {
      self.descriptor = descriptor
      self.reads = reads
      self.writes = writes
    }
  }

  private let readEnd: Socket
  private let writeEnd: Socket

  package init() throws(SystemError) {
    var ends: [Int32] = [-1, -1]
    try systemCall("pipe") { pipe(&ends) }
    readEnd = Socket(descriptor: ends[0])
    writeEnd = Socket(descriptor: ends[1])
    for end in [readEnd, writeEnd] {
      end.closeOnExec()
      end.makeNonBlocking()
    }
  }

  deinit {
    readEnd.close()
    writeEnd.close()
  }

  /// Ends the current call of `wait`, or else the next one.
  package func wake() { _ = write(writeEnd.descriptor, "!", 1) }

  /// - Parameter timeout: nil waits indefinitely.
  /// - Returns: one element for each of `wanted`. A socket with an error counts as readable.
  package func wait(for wanted: [Event], timeout: Duration?) -> [Event] {
    var polled = wanted.map {
      pollfd(fd: $0.descriptor, events: Int16(($0.reads ? POLLIN : 0) | ($0.writes ? POLLOUT : 0)), revents: 0)
    }
    polled.append(pollfd(fd: readEnd.descriptor, events: Int16(POLLIN), revents: 0))
    let milliseconds = timeout.map { Int32(min(max($0 / .milliseconds(1), 0), Double(Int32.max)).rounded(.up)) }
    _ = poll(&polled, nfds_t(polled.count), milliseconds ?? -1)
    if polled.removeLast().revents != 0 {
      withUnsafeTemporaryAllocation(byteCount: 256, alignment: 1) {
        _ = read(readEnd.descriptor, $0.baseAddress, $0.count)
      }
    }
    return polled.map {
      let events = Int32($0.revents)
      return Event(descriptor: $0.fd, reads: events & ~POLLOUT != 0, writes: events & POLLOUT != 0)
    }
  }
}
