Kind         = "sameness-group"
Name         = "twins"
IncludeLocal = true
Members      = [{ Partition = "west" }]
