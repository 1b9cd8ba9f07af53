#if canImport(System)
  package import System
#else
  package import SystemPackage
#endif

/// Conversions for libraries that use the SDK's module `System` where there is one, as swift-subprocess does on macOS.
///
/// The types of that module have the same names as those of `SystemPackage`, which our code uses everywhere, but are distinct.
package enum SDKTypes {
  package static func path(_ text: String) -> FilePath { FilePath(text) }
  package static func descriptor(_ number: Int32) -> FileDescriptor { FileDescriptor(rawValue: number) }
  package static func number(of error: Errno) -> Int32 { error.rawValue }
}
