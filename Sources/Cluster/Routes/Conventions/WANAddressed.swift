import Model
import ProconsulKernel

/// What answers show of nodes and services, with the addresses under which other datacenters reach them
/// (`translate_wan_addrs`): those tagged `wan`, where there are any.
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
  /// The answer as clients here are to see it: what lies in another datacenter by its addresses for others.
  package func shown<Reply>(_ answer: Answer<Reply>, in datacenter: String) -> Answer<Reply> {
    guard api.settings.translatesWANAddresses, !datacenter.isEmpty, datacenter != api.backend.datacenter,
      let value = (answer.value as? any WANAddressed)?.withWANAddresses as? Reply
    else { return answer }
    var answer = answer
    answer.value = value
    return answer
  }
}
