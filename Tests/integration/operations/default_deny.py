"""The datacenter and the traffic on which docs/guides/default-deny.md is followed."""
from .pages import Example

AGENTS = r"""
export CONSUL_HTTP_TOKEN=$(python3 -c 'import uuid; print(uuid.uuid4())')

cat > common.hcl <<END
retry_join         = ["127.0.0.2"]
retry_interval     = "1s"
leave_on_terminate = false
acl {
  enabled                  = true
  enable_token_persistence = true
  token_ttl                = "1s"
  tokens { initial_management = "$CONSUL_HTTP_TOKEN" }
}
END
echo 'acl { default_policy = "allow" }' > default.hcl

start() {
  consul agent -config-file=common.hcl -config-file=default.hcl -node=$1 -data-dir=$1 -bind=$2 -client=$2 "${@:3}" \
    >> $1.log 2>&1 &
}
start server1 127.0.0.2 -server -bootstrap; server=$!
start client1 127.0.0.1; client=$!
"""

# `web` calls `api` through the mesh. A batch job has a management token, and DNS has no token at all.
SERVICES = r"""
new_token() { consul acl token create -format=json "$@" | jq -r .SecretID; }
consul acl set-agent-token -http-addr=127.0.0.2:8500 agent "$(new_token -node-identity=server1:dc1)"
consul acl set-agent-token agent "$(new_token -node-identity=client1:dc1)"

sidecar() {
  local token=$(new_token -service-identity=$1)
  echo "service { name = \"$1\" port = $2 connect { sidecar_service {
    check { tcp = \"127.0.0.1:$3\" interval = \"1s\" status = \"passing\" } port = $3 $4 } } }" > $1.hcl
  consul services register -token=$token $1.hcl
  consul connect proxy -token=$token -sidecar-for=$1 > $1.log 2>&1 &
}
python3 -m http.server 9001 --bind 127.0.0.1 > /dev/null 2>&1 &
sidecar api 9001 21000
sidecar web 9002 21001 'proxy { upstreams = [{ destination_name = "api", local_bind_port = 9191 }] }'

job=$(new_token -description=job -policy-name=global-management)
job_id=$(consul acl token read -self -token=$job -format=json | jq -r .AccessorID)
"""

# The job and the DNS lookups wait while their agent restarts, as client libraries and resolvers do.
TRAFFIC = r"""
touch agent.lock
while [ ! -e stop ]; do
  curl -s -o /dev/null -w 'mesh %{http_code}\n' 127.0.0.1:9191
  sleep 0.1
done >> requests &
while [ ! -e stop ]; do
  flock agent.lock curl -s -o /dev/null -w 'key %{http_code}\n' -H "X-Consul-Token: $job" \
    127.0.0.1:8500/v1/kv/app/greeting
  echo "dns $(flock agent.lock dig +short -p 8600 @127.0.0.1 api.service.consul)"
  sleep 0.1
done >> requests &
"""

RESTART = r"""
echo 'acl { default_policy = "deny" }' > default.hcl
is_ready() { until consul kv get app/greeting; do sleep 0.1; done; }

exec 9< agent.lock; flock 9
kill $server; wait $server || true
start server1 127.0.0.2 -server -bootstrap 9<&-
is_ready
kill $client; wait $client || true
start client1 127.0.0.1 9<&-
is_ready
exec 9<&-
"""

ALLOWING_EVERYTHING = [
    Example(AGENTS),
    Example("consul kv put app/greeting hello  # may take a moment\n"),
    Example(SERVICES),
    Example("curl -sf 127.0.0.1:9191  # may take a moment\n"),
    Example(TRAFFIC),
]

MORE_REQUESTS = r"""
for kind in mesh key; do
  goal=$(($(grep -c ^$kind requests) + 15))
  until [ $(grep -c ^$kind requests) -ge $goal ]; do sleep 0.1; done
done
"""

NO_REQUEST_FAILED = Example(f"{MORE_REQUESTS}touch stop; sort -u requests\n", "dns 127.0.0.1\nkey 200\nmesh 200\n")
