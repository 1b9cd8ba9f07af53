import Model
import ProconsulKernel

/// A value whose addresses can be replaced by their `wan` tagged addresses (`translate_wan_addrs`).
package protocol WANAddressed {
  var withWANAddresses: Self { get }
}

extension Array: WANAddressed where Element: WANAddressed {
  package var withWANAddresses: Self { map(\.withWANAddresses) }
}

extension Optional: WANAddressed where Wrapped: WANAddressed {
  package var withWANAddresses: Self { map(\.withWANAddresses) }
}

extension Row: WANAddressed where Value: WANAddressed {
  package var withWANAddresses: Row<Value> { Row(value.withWANAddresses) }
}

extension Exchange {
  func translatesAddresses(of datacenter: String) -> Bool {
    api.settings.translatesWANAddresses && !datacenter.isEmpty && datacenter != api.backend.datacenter
  }

  /// Translates to WAN addresses if the result comes from another datacenter.
  package func shown<Reply>(_ answer: Answer<Reply>, in datacenter: String) -> Answer<Reply> {
    guard translatesAddresses(of: datacenter),
      let value = (answer.value as? any WANAddressed)?.withWANAddresses as? Reply
    else { return answer }
    var answer = answer
    answer.value = value
    return answer
  }
}
