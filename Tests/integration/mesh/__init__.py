"""Services behind Envoy and the built-in proxy."""
