#!/usr/bin/env bash
# Runs the two commands of the README in a new clone of the last commit: `make run` has to answer, and `make test` to pass.
set -euo pipefail
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
agent=
stop() { [ -z "$agent" ] || kill -- "-$agent" 2> /dev/null || true; }
trap 'stop; rm -rf "$work"' EXIT
fail() { echo "$1" >&2; exit 1; }
http() { curl --fail --silent --noproxy '*' --max-time 10 "${@:2}" "http://127.0.0.1:8500$1"; }

[ -e .git ] || fail 'This is not a Git repository, so it cannot be cloned.'
# The checks below would otherwise write to somebody's agent, and take its answers for those of the clone.
! (: < /dev/tcp/127.0.0.1/8500) 2> /dev/null || fail 'Port 8500 is in use: stop the agent that runs on this machine.'
git -c advice.detachedHead=false clone --quiet . "$work/main"
[ ! -d ../shared ] || ln -s "$(realpath ../shared)" "$work/shared"
cd "$work/main"

# With job control, make and the agent get a process group of their own.
set -m
make run &
agent=$!
set +m
until [[ $(http /v1/catalog/services) = *'"consul"'* ]]; do
  kill -0 $agent 2> /dev/null || fail '`make run` has ended, and no agent has answered.'
  [ $SECONDS -lt 3600 ] || fail '`make run` has not answered within an hour.'
  sleep 1
done
answered=$SECONDS
http /v1/kv/color --request PUT --data blue > /dev/null || fail 'The agent does not store a key.'
[ "$(http '/v1/kv/color?raw')" = blue ] || fail 'The agent does not return the key.'
[ "$(dig +short @127.0.0.1 -p 8600 consul.service.consul)" = 127.0.0.1 ] || fail 'The agent does not answer DNS.'
[[ $(http /ui/ --compressed) = *'<script'* ]] || fail 'The agent has no web interface.'
stop
wait $agent || true
agent=

make test
echo "\`make run\` answered after $answered s, and \`make test\` took $((SECONDS - answered)) s more."
