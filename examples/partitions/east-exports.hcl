Kind     = "exported-services"
Name     = "east"
Services = [{ Name = "api", Consumers = [{ SamenessGroup = "twins" }] }]
