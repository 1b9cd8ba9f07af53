# The agent reads every .hcl and .json file of this directory. `consul validate /etc/consul.d` checks them.
# All options: /usr/share/doc/proconsul/reference/configuration.md

data_dir = "/opt/consul"

# Without further settings, this is a client agent that knows no servers. To give it a role, copy single-server.hcl, server.hcl or
# client.hcl from /usr/share/doc/proconsul/examples into this directory before the first start.
