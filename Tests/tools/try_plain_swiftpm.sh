#!/usr/bin/env bash
# Runs the first commands of CONTRIBUTING.md in a new clone of the last commit. Once the dependencies are fetched, they run without
# root, with no network but the loopback interface, and without the recordings of Consul.
set -euo pipefail
fail() { echo "$1" >&2; exit 1; }

if [ "${1:-}" != --in-clone ]; then
  cd "$(dirname "$0")/../.."
  [ -e .git ] || fail 'This is not a Git repository, so it cannot be cloned.'
  .ci/install-system-packages peers
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  git -c advice.detachedHead=false clone --quiet . "$work/main"
  cd "$work/main"
  # In /tmp, SwiftPM would leave lock files that only root can open.
  TMPDIR=$work swift package resolve > "$work/log" 2>&1 || fail "$(cat "$work/log")"
  chown -R nobody "$work"
  # All processes end with their namespace.
  unshare --net --pid --fork --kill-child --mount-proc sh -c 'ip link set lo up && exec "$@"' - \
    setpriv --reuid=nobody --regid=nogroup --clear-groups \
    env -i HOME="$work" PATH="$(dirname "$(realpath "$(command -v swift)")"):/usr/bin:/bin" Tests/tools/try_plain_swiftpm.sh --in-clone
  exit
fi

log=$HOME/log
# Prints the command's times and its last line. After a failure, it prints what went wrong.
timed() {
  local TIMEFORMAT="$*: %0R s, %0U s of CPU in user mode"
  if ! time timeout 3600 "$@" > "$log" 2>&1; then
    tail -n 5 "$log"
    fail "$(grep -E '^✘|^error: |: error: |: Fatal error' "$log" | head -n 40)"
  fi
  echo "  $(tail -n 1 "$log")"
}
has_run_tests() { grep -qE 'Test run with [1-9][0-9]* tests? .*passed' "$log" || fail 'No test has run.'; }
http() { curl --fail --silent --max-time 10 "${@:2}" "http://127.0.0.1:8500$1"; }

timed swift build

swift run proconsul agent -dev > "$HOME/agent" 2>&1 &
agent=$!
begin=$SECONDS
until http /v1/kv/color --request PUT --data blue > /dev/null; do
  kill -0 $agent 2> /dev/null && [ $((SECONDS - begin)) -lt 600 ] || fail "No agent has answered: $(tail -n 20 "$HOME/agent")"
  sleep 1
done
[ "$(http '/v1/kv/color?raw')" = blue ] || fail 'The agent does not return the key.'
echo "swift run proconsul agent -dev: answered after $((SECONDS - begin)) s"

# The agent keeps its ports meanwhile, as a developer's would.
timed swift test
has_run_tests
timed swift test --filter KVTests
has_run_tests
kill $agent
