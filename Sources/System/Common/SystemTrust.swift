#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// Where a machine keeps the certificates of the CAs that it trusts.
package struct SystemTrust: Sendable, Equatable {
  /// PEM bundles, of which the first that exists counts.
  package let files: [String]
  /// Directories of PEM files, which all count.
  package let directories: [String]

  /// The bundles of Debian and Ubuntu, Fedora and Amazon Linux, openSUSE, RHEL, and Alpine and macOS.
  private static let bundles = [
    "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem",
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/cert.pem",
  ]

  /// This machine's bundle, for programs that need a path. Without any it is Debian's, which another machine may have.
  package static let bundle = bundles.first { access($0, F_OK) == 0 } ?? bundles[0]

  /// As in Go, `SSL_CERT_FILE` replaces only the files, and `SSL_CERT_DIR` only the directories.
  package init(file: String = "", directories list: String = "") {
    files = file.isEmpty ? Self.bundles : [file]
    directories = list.isEmpty ? ["/etc/ssl/certs", "/etc/pki/tls/certs"] : list.split(separator: ":").map(String.init)
  }

  /// Nil on macOS, where the keychain decides.
  package static let ofProcess: SystemTrust? = {
    #if canImport(Darwin)
      return nil
    #else
      func variable(_ name: String) -> String { getenv(name).map { String(cString: $0) } ?? "" }
      return SystemTrust(file: variable("SSL_CERT_FILE"), directories: variable("SSL_CERT_DIR"))
    #endif
  }()
}
