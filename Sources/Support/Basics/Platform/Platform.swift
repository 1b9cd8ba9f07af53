#if canImport(Darwin)
  import Darwin
#elseif canImport(Glibc)
  import Glibc
#else
  #error("The client library supports Linux with glibc, and macOS.")
#endif

/// Every call of the client library's modules into the C library. `.ci/check_imports.py` keeps such calls out of their other files.
///
/// No type of the C library appears in a signature, since the widths and fields of these types differ between systems.
@usableFromInline package enum Platform {}

// MARK: Clocks

extension Platform {
  /// Since an arbitrary origin. macOS counts in steps of a microsecond.
  @inlinable static func monotonicTime() -> (seconds: Int, nanoseconds: Int) {
    var time = timespec()
    clock_gettime(CLOCK_MONOTONIC, &time)
    return (Int(time.tv_sec), Int(time.tv_nsec))
  }

  /// Since 1970.
  @inlinable static func realTime() -> (seconds: Int, nanoseconds: Int) {
    var time = timespec()
    clock_gettime(CLOCK_REALTIME, &time)
    return (Int(time.tv_sec), Int(time.tv_nsec))
  }
}

// MARK: Bytes

extension Platform {
  /// The two ranges must not overlap.
  @inlinable @inline(__always)
  package static func copy(_ count: Int, from source: UnsafeRawPointer, to destination: UnsafeMutableRawPointer) {
    _ = memcpy(destination, source, count)
  }

  @inlinable @inline(__always)
  package static func areEqual(_ first: UnsafeRawPointer, _ second: UnsafeRawPointer, count: Int) -> Bool {
    memcmp(first, second, count) == 0
  }

  @inlinable @inline(__always)
  package static func contains(_ byte: UInt8, in start: UnsafeRawPointer, count: Int) -> Bool {
    memchr(start, Int32(byte), count) != nil
  }
}

// MARK: IP addresses

extension Platform {
  // Darwin's `inet_pton` also accepts `010.0.0.1` and `fe80::1%en0`, which agents refuse.
  #if canImport(Darwin)
    private static var parsesAddressesLeniently: Bool { true }
  #else
    private static var parsesAddressesLeniently: Bool { false }
  #endif

  static func parseIPv4(_ text: String) -> UInt32? {
    var address: UInt32 = 0
    guard inet_pton(AF_INET, text, &address) == 1 else { return nil }
    if parsesAddressesLeniently, withUnsafeBytes(of: address, { format(address: $0) }) != text { return nil }
    return UInt32(bigEndian: address)
  }

  static func parseIPv6(_ text: String) -> (high: UInt64, low: UInt64)? {
    if parsesAddressesLeniently, text.utf8.contains(UInt8(ascii: "%")) { return nil }
    var address: (UInt64, UInt64) = (0, 0)
    guard inet_pton(AF_INET6, text, &address) == 1 else { return nil }
    return (UInt64(bigEndian: address.0), UInt64(bigEndian: address.1))
  }

  /// - Parameter address: 4 or 16 bytes, in network order.
  static func format(address: UnsafeRawBufferPointer) -> String {
    withUnsafeTemporaryAllocation(of: CChar.self, capacity: Int(INET6_ADDRSTRLEN)) { text in
      let family = address.count == 4 ? AF_INET : AF_INET6
      guard let written = inet_ntop(family, address.baseAddress, text.baseAddress, socklen_t(text.count)) else {
        return ""
      }
      return String(cString: written)
    }
  }
}

// MARK: Errors and directories

extension Platform {
  /// A failed system call.
  package struct Failure: Error {
    /// The `errno`.
    package let code: Int32
  }

  /// The `errno` for text in a wrong encoding.
  package static var illegalByteSequence: Int32 { EILSEQ }

  static func message(forErrno code: Int32) -> String? {
    guard let message = strerror(code) else { return nil }
    return String(cString: message)
  }

  /// The names in a directory, sorted, without `.` and `..`.
  package static func names(inDirectory path: String) throws(Failure) -> [String] {
    guard let directory = opendir(path) else { throw Failure(code: errno) }
    defer { closedir(directory) }
    var names: [String] = []
    // An entry may be shorter than its type, whose `d_name` has 256 bytes on Linux and 1,024 on macOS, so it is never copied.
    while let entry = readdir(directory), let start = entry.pointer(to: \.d_name) {
      let name = String(cString: UnsafeRawPointer(start).assumingMemoryBound(to: CChar.self))
      if name != "." && name != ".." { names.append(name) }
    }
    return names.sorted()
  }

  /// Follows symbolic links. Nil if there is nothing at the path.
  package static func isDirectory(_ path: String) -> Bool? {
    var status = stat()
    guard stat(path, &status) == 0 else { return nil }
    return status.st_mode & S_IFMT == S_IFDIR
  }
}
