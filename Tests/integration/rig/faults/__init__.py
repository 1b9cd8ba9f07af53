"""What goes wrong. A fault is a generator: it begins, yields a description, and ends when it is resumed."""
from . import copies, disks, network, operators, processes
from .fault import FAULTS, Fault

__all__ = ["FAULTS", "Fault", "copies", "disks", "network", "operators", "processes"]
