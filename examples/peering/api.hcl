services {
  name    = "api"
  address = "127.0.0.3"
  port    = 8081
  connect { sidecar_service { proxy { local_service_address = "127.0.0.3" } } }
}
