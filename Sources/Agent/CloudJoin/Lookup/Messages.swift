import Basics
import Model
import ProconsulOutbound
import ProconsulXML

/// The names and values of a query string or form. Those without a value are left out.
typealias Parameters = [(String, String?)]

extension OutboundRequest {
  static func get(_ url: String, _ parameters: Parameters = [], headers: [(name: String, value: String)] = []) -> Self {
    let query = form(parameters)
    var request = OutboundRequest(.get, query.isEmpty ? url : "\(url)?\(query)")
    request.headers = headers
    return request
  }

  static func post(_ url: String, form parameters: Parameters) -> Self {
    var request = OutboundRequest(.post, url)
    request.headers = [("Content-Type", "application/x-www-form-urlencoded")]
    request.body = Array(form(parameters).utf8)
    return request
  }

  static func form(_ parameters: Parameters) -> String {
    FormEncoding.encode(parameters.compactMap { name, value in value.map { (name, $0) } })
  }

  /// For errors: the method and the URL without its parameters.
  var summary: String { "\(method.rawValue) \(Redaction.hidden(inURLs: String(url.prefix { $0 != "?" })))" }
}

/// The error responses of all providers.
package enum ErrorResponse {
  /// The code and message; nil for a body in no known form, which is not shown because it may be anything.
  package static func reason(in body: [UInt8]) -> String? {
    var parts: [String?] = []
    if let json = try? Dynamic(json: body) {
      let error = json["error"]
      let code = json["__type"]?.text ?? error?.text ?? error?["code"]?.text
      let message = error?["message"] ?? json["error_description"] ?? json["message"] ?? json["Message"]
      parts = [code, message?.text]
    } else if let root = try? XMLElement(xml: body), let error = root.name == "Error" ? root : root.first("Error") {
      parts = [error["Code"]?.text, error["Message"]?.text]
    }
    let reason = parts.compactMap { $0 }.joined(separator: ": ")
    return reason.isEmpty ? nil : reason
  }
}

extension Dynamic {
  /// A string that is not empty.
  var text: String? { string.flatMap { $0.isEmpty ? nil : $0 } }

  /// The elements of a member; none if it is missing, as APIs leave out empty lists.
  func list(_ key: String) -> [Dynamic] { self[key]?.array ?? [] }

  /// A string that is an IP address. Anything else from a cloud must not be looked up as a host name.
  var ipAddress: String? { string.flatMap { IPAddress($0) }?.description }
}

/// Which address of a machine is joined.
enum AddressType: String, CaseIterable {
  case privateIPv4 = "private_v4"
  case publicIPv4 = "public_v4"
  case publicIPv6 = "public_v6"
}
