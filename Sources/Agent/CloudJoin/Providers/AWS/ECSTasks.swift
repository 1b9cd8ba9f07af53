import Model

/// Running ECS tasks with a tag, by the addresses of their network interfaces (network mode `awsvpc`).
struct ECSTasks {
  /// The most that `DescribeTasks` accepts.
  private static let batchSize = 100

  let api: AWSAPI
  let tag: (name: String, value: String)
  /// Nil for all.
  let cluster: String?
  let family: String?

  func addresses() async throws -> [String] {
    let clusters = if let cluster { [cluster] } else { try await list("ListClusters", "clusterArns", [:]) }
    var found: [String] = []
    for cluster in clusters {
      let tasks = try await list(
        "ListTasks", "taskArns", ["cluster": cluster, "desiredStatus": "RUNNING", "family": family])
      for start in stride(from: 0, to: tasks.count, by: Self.batchSize) {
        let batch = tasks[start...].prefix(Self.batchSize).map(Dynamic.string)
        let described = try await call(
          "DescribeTasks", ["cluster": .string(cluster), "tasks": .array(batch), "include": ["TAGS"]])
        found += described.list("tasks").filter(isWanted).compactMap(Self.address)
      }
    }
    return found
  }

  private func isWanted(_ task: Dynamic) -> Bool {
    task["desiredStatus"]?.string == "RUNNING"
      && task.list("tags").contains { $0["key"]?.string == tag.name && $0["value"]?.string ?? "" == tag.value }
  }

  private static func address(of task: Dynamic) -> String? {
    let details = task.list("attachments").flatMap { $0.list("details") }
    return details.first { $0["name"]?.string == "privateIPv4Address" }?["value"]?.ipAddress
  }

  /// The strings in `member` of all pages. Parameters without a value are left out.
  private func list(_ action: String, _ member: String, _ parameters: KeyValuePairs<String, String?>) async throws
    -> [String]
  {
    try await api.lookup.pages { token in
      var request = DynamicObject()
      for (name, value) in parameters { request[name] = value.map(Dynamic.string) }
      request["nextToken"] = token.map(Dynamic.string)
      let page = try await call(action, .object(request))
      return (page.list(member).compactMap(\.string), page["nextToken"]?.string)
    }
  }

  private func call(_ action: String, _ parameters: Dynamic) async throws -> Dynamic {
    let headers: [(name: String, value: String)] = [
      ("Content-Type", "application/x-amz-json-1.1"), ("X-Amz-Target", "AmazonEC2ContainerServiceV20141113.\(action)"),
    ]
    return try await api.lookup.json(api.request(parameters.json, headers: headers))
  }
}
