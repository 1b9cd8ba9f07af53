import Basics

package struct ProxyError: Error, CustomStringConvertible {
  package let description: String

  init(_ description: String) { self.description = description }
}
