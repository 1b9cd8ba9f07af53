services {
  name    = "web"
  address = "127.0.0.2"
  port    = 8080
  connect {
    sidecar_service {
      proxy {
        local_service_address = "127.0.0.2"
        upstreams = [
          { destination_name = "api", destination_peer = "east", local_bind_port = 9191 },
        ]
      }
    }
  }
}
