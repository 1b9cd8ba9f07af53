# One of three servers. They elect a leader once all three have met.
server           = true
bootstrap_expect = 3

# The address of this machine, and those of all servers.
bind_addr  = "192.0.2.1"
retry_join = ["192.0.2.1", "192.0.2.2", "192.0.2.3"]

# Whoever reaches the agents may join and do everything, until they have a key from `consul keygen`, TLS (tls.md) and access
# control (access-control.md). production.md sets up all three with join tokens instead.
# encrypt = "…"
