# Every proxy sends its spans to programs/traces.py.
tracing {
  # Only the requests between services.
  agent = false
  zipkin {
    url = "http://127.0.0.1:9411/api/v2/spans"
  }
}
