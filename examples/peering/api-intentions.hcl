Kind = "service-intentions"
Name = "api"
Sources = [
  {
    Name = "web"
    Peer = "west"
    Permissions = [
      { Action = "deny", HTTP = { PathPrefix = "/admin" } },
      { Action = "allow", HTTP = { PathPrefix = "/" } },
    ]
  },
]
