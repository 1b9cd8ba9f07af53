"""What goes wrong. A fault is a generator: it begins, yields a description, and ends when it is resumed."""
from . import copies, damage, disks, network, operators, processes
from .fault import FAULTS, Fault

__all__ = ["FAULTS", "Fault", "copies", "damage", "disks", "network", "operators", "processes"]
