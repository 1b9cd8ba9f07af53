"""Runs the same scenarios against our datacenter and one of Consul, and compares what they observe: docs/internals/testing.md."""
from .comparison import NEWER, About, Listed
from .scenario import scenario
from .side import Setting, Side

__all__ = ["NEWER", "About", "Listed", "Setting", "Side", "scenario"]
