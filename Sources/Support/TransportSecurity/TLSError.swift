import Basics
import ProconsulCodec
import ProconsulSystem

/// Why TLS settings cannot be used.
public enum TLSError: Error, Equatable, CustomStringConvertible {
  public enum Problem: Equatable, Sendable, CustomStringConvertible {
    case file(PEMFileError)
    case keyMismatch
    /// A certificate or key that did not come from a file.
    case malformed

    public var description: String {
      switch self {
      case .file(let error): error.description
      case .keyMismatch: "tls: private key does not match public key"
      case .malformed: "tls: failed to find any PEM data in certificate input"
      }
    }
  }

  case authority(path: String, PEMFileError)
  case certificate(Problem)
  case unusable(interface: TransportSecurity.Interface, reason: String)

  public var description: String {
    switch self {
    case .authority(let path, let error): "Error loading from \(path): \(error)"
    case .certificate(let problem): "Failed to load cert/key pair: \(problem)"
    case .unusable(let interface, let reason): "tls.\(interface.rawValue) cannot be used: \(reason)"
    }
  }
}

/// Why a certificate or key file cannot be used.
public enum PEMFileError: Error, Equatable, Sendable, CustomStringConvertible {
  /// A system call failed with this `errno`.
  case system(operation: String, path: String, code: Int32)
  case tooLarge(path: String, limit: Int)
  /// An unsupported text encoding.
  case noText(path: String, reason: String)
  case noCertificate(path: String)
  case noKey(path: String)

  public var description: String {
    switch self {
    case .system(let operation, let path, let code): "\(operation) \(path): \(errnoText(code))"
    case .tooLarge(let path, let limit): "\(path) is larger than \(limit) bytes"
    case .noText(let path, let reason): "\(path) is not in the PEM format: \(reason)"
    case .noCertificate(let path): "\(path) contains no PEM certificate"
    case .noKey(let path): "\(path) contains no PEM private key, or an encrypted one"
    }
  }
}
