# The agent reads every .hcl and .json file of this directory. `consul validate /etc/consul.d` checks them.
# All options: /usr/share/doc/proconsul/reference/configuration.md

data_dir = "/var/lib/consul"

# A datacenter of this machine alone, which no other can reach. For a cluster, replace these lines before the first start with
# those of server.hcl or client.hcl in /usr/share/doc/proconsul/examples.
server           = true
bootstrap_expect = 1
bind_addr        = "127.0.0.1"

# http://127.0.0.1:8500/ui
ui_config {
  enabled = true
}
