"""Runs a real datacenter under faults, records what its clients are told, and checks that record against models.

docs/internals/rig.md explains how to run it and how to add a workload.
"""
