# The defaults of HashiCorp's chart, for programs that depend on them. Pass this file before your own:
#
#   helm install consul CHART --values hashicorp-defaults.yaml --values yours.yaml
#
# Unless your file turns them on, there are no ACLs and no encryption, so whoever reaches the servers can read and change
# everything.

# These are the chart's own names, because HashiCorp's names win over them. Your file can therefore use either.
acls: false
tls: false
gossipEncryption: false

server:
  replicas: 1
ui:
  service: {enabled: true}
syncCatalog:
  toK8S: true
