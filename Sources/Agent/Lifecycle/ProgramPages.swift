#if canImport(Glibc)
  import Glibc
#endif

/// The mapped pages of the program's own executable.
///
/// Startup touches most of the program once: type metadata, configuration, library setup. The system counts these pages as
/// resident for the life of the process, although an idle agent needs a third of them.
public enum ProgramPages {
  /// Releases the program's code and constants to the page cache. Pages needed again are mapped again, without disk reads while
  /// they are cached.
  ///
  /// Releases only mappings that were never written: the executable ones and the first one. The loader has relocated addresses
  /// in the other read-only mappings.
  public static func release() {
    guard let maps = try? SmallFile.read("/proc/self/maps"), let program = readLink("/proc/self/exe") else { return }
    for line in maps.split(separator: "\n") where line.hasSuffix(program) {
      // `address-address permissions offset device inode path` (proc(5)), addresses in hexadecimal.
      let fields = line.split(separator: " ")
      guard fields.count > 2, fields[1] == "r-xp" || (fields[1] == "r--p" && UInt64(fields[2], radix: 16) == 0) else {
        continue
      }
      let bounds = fields[0].split(separator: "-").compactMap { UInt($0, radix: 16) }
      guard bounds.count == 2, bounds[0] < bounds[1] else { continue }
      madvise(UnsafeMutableRawPointer(bitPattern: bounds[0]), Int(bounds[1] - bounds[0]), MADV_DONTNEED)
    }
  }

  private static func readLink(_ path: String) -> String? {
    withUnsafeTemporaryAllocation(of: CChar.self, capacity: Int(PATH_MAX)) { buffer in
      guard let start = buffer.baseAddress else { return nil }
      let length = readlink(path, start, buffer.count)
      guard length > 0 else { return nil }
      return String(decoding: buffer[..<length].map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }
  }
}
