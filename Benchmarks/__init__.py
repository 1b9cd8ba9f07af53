# ruff: noqa: N999 - The folder is named like Sources and Tests.
"""The measures behind docs/reference/performance.md. README.md explains the method."""
