import ProconsulCloudJoin

/// The queries of cloud auto-join. None is run.
struct JoinQueryTarget: FuzzTarget {
  let name = "join-query"
  let tokens = [
    "provider=", "exec=", "\"", "\\", "\\u00e4", "\\x41", " = ", "endpoint=https://", "tag_value=", "api_token=",
  ]

  var corpus: [[UInt8]] {
    [
      #"provider=aws tag_key="a b" tag_value=c region=eu-west-1 service=ecs endpoint=http://[::1]:1"#,
      #"provider=k8s label_selector="a=\"b\"" host_network=true"#,
      "provider=srv service=a domain=b. nameserver=192.0.2.1:53",
      "provider=gce label_key=a label_value=b", "provider=azure resource_group=a vm_scale_set=b",
      "exec=find --token a b=c",
    ].map { Array($0.utf8) }
  }

  func take(_ input: [UInt8]) throws(BrokenPromise) -> Outcome {
    do throws(DiscoveryError) {
      let query = try DiscoveryQuery(String(decoding: input, as: UTF8.self))
      return .accepted("\(query.warnings.count) warnings")
    } catch {
      return .refused(by: error)
    }
  }
}
