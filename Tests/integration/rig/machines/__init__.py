"""The machines of a datacenter: each has a network namespace, a disk and a clock of its own."""
