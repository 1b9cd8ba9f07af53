# A datacenter of this machine alone, which no other can reach.
server           = true
bootstrap_expect = 1
bind_addr        = "127.0.0.1"

# http://127.0.0.1:8500/ui
ui_config {
  enabled = true
}
