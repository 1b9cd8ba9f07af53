# An agent on a machine that runs services.

# The address of this machine, and those of all servers.
bind_addr  = "192.0.2.10"
retry_join = ["192.0.2.1", "192.0.2.2", "192.0.2.3"]

# The same key as on the servers.
# encrypt = "…"
