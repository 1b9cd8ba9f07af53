import Glibc

/// Reads a file of certificates or keys; returns "" for an empty path. Blocks, so it must not run on an event loop.
func contents(of path: String) throws(ProxyError) -> String {
  if path.isEmpty { return "" }
  let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
  guard descriptor >= 0 else { throw .system(path) }
  defer { close(descriptor) }
  let maxSize = 4 << 20
  var count = 0
  let bytes = [UInt8](unsafeUninitializedCapacity: maxSize) { memory, used in
    count = read(descriptor, memory.baseAddress, maxSize)
    used = max(count, 0)
  }
  guard count >= 0 else { throw .system(path) }
  guard count < maxSize else { throw ProxyError("\(path): larger than 4 MiB") }
  return String(decoding: bytes, as: UTF8.self)
}
