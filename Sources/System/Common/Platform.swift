// ProconsulSystem: the only module that imports the C library. `.ci/check_imports.py` enforces that.
//
// `Common` is what the client library needs, too. No type of the C library appears in a signature, since the widths and fields
// of these types differ between systems. Nobody has compiled the code for Darwin yet.

#if canImport(Darwin)
  public import Darwin
#elseif canImport(Glibc)
  public import Glibc
#else
  #error("This package supports Linux with glibc, and macOS.")
#endif

/// Clocks, bytes, numbers and IP addresses.
@usableFromInline package enum Platform {}

// MARK: Clocks

extension Platform {
  /// Since an arbitrary origin. macOS counts in steps of a microsecond.
  @inlinable package static func monotonicTime() -> (seconds: Int, nanoseconds: Int) {
    var time = timespec()
    clock_gettime(CLOCK_MONOTONIC, &time)
    return (Int(time.tv_sec), Int(time.tv_nsec))
  }

  /// Since 1970.
  @inlinable package static func realTime() -> (seconds: Int, nanoseconds: Int) {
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

  @inlinable @inline(__always)
  package static func find(_ byte: UInt8, in start: UnsafeRawPointer, count: Int) -> UnsafeRawPointer? {
    UnsafeRawPointer(memchr(start, Int32(byte), count))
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

  package static func parseIPv4(_ text: String) -> UInt32? {
    var address: UInt32 = 0
    guard inet_pton(AF_INET, text, &address) == 1 else { return nil }
    if parsesAddressesLeniently, withUnsafeBytes(of: address, { format(address: $0) }) != text { return nil }
    return UInt32(bigEndian: address)
  }

  package static func parseIPv6(_ text: String) -> (high: UInt64, low: UInt64)? {
    if parsesAddressesLeniently, text.utf8.contains(UInt8(ascii: "%")) { return nil }
    var address: (UInt64, UInt64) = (0, 0)
    guard inet_pton(AF_INET6, text, &address) == 1 else { return nil }
    return (UInt64(bigEndian: address.0), UInt64(bigEndian: address.1))
  }

  /// - Parameter address: 4 or 16 bytes, in network order.
  package static func format(address: UnsafeRawBufferPointer) -> String {
    withUnsafeTemporaryAllocation(of: CChar.self, capacity: Int(INET6_ADDRSTRLEN)) { text in
      let family = address.count == 4 ? AF_INET : AF_INET6
      guard let written = inet_ntop(family, address.baseAddress, text.baseAddress, socklen_t(text.count)) else {
        return ""
      }
      return String(cString: written)
    }
  }
}

// MARK: Numbers

extension Platform {
  @inlinable package static func naturalLogarithm(_ value: Double) -> Double { log(value) }
  @inlinable package static func binaryLogarithm(_ value: Double) -> Double { log2(value) }
  @inlinable package static func decimalLogarithm(_ value: Double) -> Double { log10(value) }
  @inlinable package static func exponential(_ value: Double) -> Double { exp(value) }

  /// Formats a number with a fixed number of decimals, never with an exponent.
  package static func format(_ value: Double, decimals: Int32) -> String {
    // The largest value has 309 digits.
    withUnsafeTemporaryAllocation(of: CChar.self, capacity: 312 + Int(decimals)) { buffer in
      let count = withVaList([decimals, value]) { vsnprintf(buffer.baseAddress, buffer.count, "%.*f", $0) }
      return String(decoding: UnsafeRawBufferPointer(buffer).prefix(Int(count)), as: UTF8.self)
    }
  }
}

extension String {
  /// The text in a buffer that the C library has filled, up to its first null byte.
  init(nullTerminated bytes: UnsafeRawBufferPointer) { self.init(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self) }
}
