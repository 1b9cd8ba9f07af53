# Services speak HTTP unless their service-defaults say otherwise, and every proxy logs its requests.
Kind = "proxy-defaults"
Name = "global"
AccessLogs {
  Enabled = true
}
Config {
  protocol = "http"
}
