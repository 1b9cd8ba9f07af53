"""Agents as their operators use them: with Prometheus and collectors, in incidents, under floods."""
