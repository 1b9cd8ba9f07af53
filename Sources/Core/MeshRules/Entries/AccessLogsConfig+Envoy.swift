package import Model

extension AccessLogsConfig {
  /// The configuration of the corresponding Envoy access logger, as ProtoJSON.
  ///
  /// - Throws: `JSONError` if `jsonFormat` is not valid JSON.
  package func envoyLogger() throws(JSONError) -> Dynamic {
    let logger =
      switch knownType {
      case .file: "file.v3.FileAccessLog"
      case .stderr: "stream.v3.StderrAccessLog"
      case .stdout, nil: "stream.v3.StdoutAccessLog"
      }
    var members = DynamicObject()
    members.append("@type", .string("type.googleapis.com/envoy.extensions.access_loggers.\(logger)"))
    if knownType == .file { members.append("path", .string(path)) }
    members.append("logFormat", try format())
    return .object(members)
  }

  private func format() throws(JSONError) -> Dynamic {
    if !textFormat.isEmpty { return ["textFormatSource": ["inlineString": .string(textFormat + "\n")]] }
    if !jsonFormat.isEmpty { return ["jsonFormat": try Dynamic(json: Array(jsonFormat.utf8))] }
    return ["jsonFormat": .object(DynamicObject(Self.fields.map { (key: $0.0, value: .string("%\($0.1)%")) }))]
  }

  private static let fields = [
    ("authority", "REQ(:AUTHORITY)"), ("bytes_received", "BYTES_RECEIVED"), ("bytes_sent", "BYTES_SENT"),
    ("connection_termination_details", "CONNECTION_TERMINATION_DETAILS"),
    ("downstream_local_address", "DOWNSTREAM_LOCAL_ADDRESS"),
    ("downstream_remote_address", "DOWNSTREAM_REMOTE_ADDRESS"), ("duration", "DURATION"), ("method", "REQ(:METHOD)"),
    ("path", "REQ(X-ENVOY-ORIGINAL-PATH?:PATH)"), ("protocol", "PROTOCOL"), ("request_id", "REQ(X-REQUEST-ID)"),
    ("requested_server_name", "REQUESTED_SERVER_NAME"), ("response_code", "RESPONSE_CODE"),
    ("response_code_details", "RESPONSE_CODE_DETAILS"), ("response_flags", "RESPONSE_FLAGS"),
    ("route_name", "ROUTE_NAME"), ("start_time", "START_TIME"), ("upstream_cluster", "UPSTREAM_CLUSTER"),
    ("upstream_host", "UPSTREAM_HOST"), ("upstream_local_address", "UPSTREAM_LOCAL_ADDRESS"),
    ("upstream_service_time", "RESP(X-ENVOY-UPSTREAM-SERVICE-TIME)"),
    ("upstream_transport_failure_reason", "UPSTREAM_TRANSPORT_FAILURE_REASON"), ("user_agent", "REQ(USER-AGENT)"),
    ("x_forwarded_for", "REQ(X-FORWARDED-FOR)"),
  ]
}
