import ProconsulFiles
import ProconsulSystem

/// Reads a file of certificates or keys; returns "" for an empty path. Blocks, so it must not run on an event loop.
func contents(of path: String) throws(ProxyError) -> String {
  if path.isEmpty { return "" }
  do {
    return try TextFile.string(Files.read(path, limit: 4 << 20, waitsForPipes: false))
  } catch let error as SystemError {
    throw ProxyError("\(path): \(error.isTooLarge ? "larger than 4 MiB" : error.reason)")
  } catch {
    throw ProxyError("\(path): \(error)")
  }
}
