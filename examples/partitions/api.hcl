services {
  name = "api"
  port = 8081
  check {
    http     = "http://127.0.0.1:8081/health"
    interval = "1s"
  }
  connect { sidecar_service {} }
}
