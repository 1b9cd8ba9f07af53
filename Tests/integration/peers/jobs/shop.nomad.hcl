# edge (ingress) ──▶ api ◀── web ──▶ billing (Connect-native)
#                             └────▶ egress (terminating) ──▶ ledger (outside the mesh)
#
# Every task is a plain process, so that the test needs no container images.

variable "python" { type = string }

locals {
  # Nomad names the agent's socket relative to the allocation's directory, which is the root of a container.
  envoy = "cd ..; exec envoy --config-path $NOMAD_SECRETS_DIR/envoy_bootstrap.json --concurrency 1 --disable-hot-restart"
  # Answers with the name of the group.
  server = "cd local; echo $NOMAD_GROUP_NAME > index.html; exec ${var.python} -m http.server --bind 127.0.0.1 8000"
}

job "shop" {
  update {
    min_healthy_time = "1s"
  }

  group "api" {
    network { mode = "bridge" }

    service {
      name = "api"
      port = "8000"
      tags = ["v1"]
      meta { team = "shop" }

      # The server listens on loopback, so the agent reaches it through the sidecar.
      check {
        name     = "answers"
        type     = "http"
        path     = "/index.html"
        expose   = true
        interval = "2s"
        timeout  = "10s"
      }

      connect {
        sidecar_service {}
        sidecar_task {
          driver = "raw_exec"
          config {
            command = "/bin/sh"
            args    = ["-c", local.envoy]
          }
          resources { cpu = 50 }
        }
      }
    }

    task "server" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", local.server]
      }
    }
  }

  group "web" {
    # The listeners of the upstreams are published, so that the test can call as `web`.
    network {
      mode = "bridge"
      port "api" { static = 9001 }
      port "billing" { static = 9002 }
      port "ledger" { static = 9003 }
    }

    service {
      name = "web"
      port = "8000"

      connect {
        sidecar_service {
          proxy {
            dynamic "upstreams" {
              for_each = { api = 9001, billing = 9002, ledger = 9003 }
              content {
                destination_name   = upstreams.key
                local_bind_address = "0.0.0.0"
                local_bind_port    = upstreams.value
              }
            }
          }
        }
        sidecar_task {
          driver = "raw_exec"
          config {
            command = "/bin/sh"
            args    = ["-c", local.envoy]
          }
          resources { cpu = 50 }
        }
      }
    }

    task "worker" {
      driver = "raw_exec"
      consul {}

      config {
        command = "/bin/sleep"
        args    = ["infinity"]
      }

      # Nomad runs the script, and reports the result to a TTL check.
      service {
        name = "worker"
        check {
          name     = "is open"
          type     = "script"
          command  = "/bin/sh"
          args     = ["-c", "grep state=open $NOMAD_TASK_DIR/settings"]
          interval = "2s"
          timeout  = "10s"
        }
      }

      template {
        destination = "local/settings"
        change_mode = "noop"
        data        = <<-END
          state={{ key "shop/state" }}
          api={{ range service "v1.api" }}{{ .Port }} {{ .ServiceMeta.team }}{{ end }}
        END
      }
    }
  }

  group "billing" {
    network {
      mode = "bridge"
      port "mesh" {}
    }

    service {
      name = "billing"
      port = "mesh"
      task = "tls"
      connect { native = true }

      check {
        type     = "tcp"
        interval = "2s"
        timeout  = "10s"
      }
    }

    # The built-in proxy stands for a program that gets its own certificate, with the variables that Nomad sets.
    # Their paths are those of a container.
    task "tls" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args = ["-c", <<-END
          export CONSUL_CACERT=$PWD$CONSUL_CACERT CONSUL_CLIENT_CERT=$PWD$CONSUL_CLIENT_CERT CONSUL_CLIENT_KEY=$PWD$CONSUL_CLIENT_KEY
          cd ..
          export CONSUL_HTTP_ADDR=$(echo $CONSUL_HTTP_ADDR | sed s,///,//,)
          exec consul connect proxy -service=billing -listen=0.0.0.0:$NOMAD_PORT_mesh -service-addr=127.0.0.1:8000
        END
        ]
      }
    }

    task "server" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", local.server]
      }
    }
  }

  group "edge" {
    network {
      mode = "bridge"
      port "public" { static = 8080 }
    }

    service {
      name = "edge"
      port = "public"

      connect {
        gateway {
          ingress {
            listener {
              port = 8080
              service { name = "api" }
            }
          }
        }
        sidecar_task {
          driver = "raw_exec"
          config {
            command = "/bin/sh"
            args    = ["-c", local.envoy]
          }
          resources { cpu = 50 }
        }
      }
    }
  }

  group "egress" {
    network { mode = "bridge" }

    service {
      name = "egress"

      connect {
        gateway {
          terminating {
            service { name = "ledger" }
          }
        }
        sidecar_task {
          driver = "raw_exec"
          config {
            command = "/bin/sh"
            args    = ["-c", local.envoy]
          }
          resources { cpu = 50 }
        }
      }
    }
  }
}
