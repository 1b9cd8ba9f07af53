"""The examples of the Swift library."""
