Kind               = "sameness-group"
Name               = "twins"
DefaultForFailover = true
IncludeLocal       = true
Members            = [{ Partition = "east" }, { Peer = "far" }]
