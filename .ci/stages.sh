# What .ci/run and .ci/extended share. They read this file in the project's folder, with their own arguments, and with the names of
# the stages that have to pass in `expected`.

# A skipped test is a failure, and so is a warning.
export CI=true
export BUILD_CACHE=${BUILD_CACHE-${XDG_CACHE_HOME:-$HOME/.cache}/proconsul}
if [ "${1:-}" != --here ] && [ -n "$BUILD_CACHE" ] && [ -e .git ] && [ ! -e .build ] && [ -z "$(git status --porcelain)" ]; then
  # A new clone has nothing compiled, so its commit is tested where the last one was.
  exec .ci/in-cache ".ci/${0##*/}" --here "$@"
fi

. .ci/processes.sh
logs=$(mktemp -d) || exit
trap 'end_descendants; rm -rf "$logs"' EXIT

# Seconds, of the whole machine: containers and daemons are nobody's children.
cpu_used() { awk -v tick="$(getconf CLK_TCK)" '$1 == "cpu" { print int(($2 + $3 + $4 + $7 + $8) / tick) }' /proc/stat; }
cpu_at_start=$(cpu_used)

# stage NAME COMMAND…
stage() {
  local name=$1 begin=$SECONDS result=passed TIMEFORMAT='%0U %0S' user system
  shift
  # In a shell of its own, or the time would include stages that end meanwhile.
  (time "$@" > "$logs/$name" 2>&1 < /dev/null) 2> "$logs/$name.time" || result=FAILED
  # The shell reports a command that a signal has ended to the same file.
  read -r user system <<< "$(grep -x '[0-9]* [0-9]*' "$logs/$name.time")"
  grep -vx '[0-9]* [0-9]*' "$logs/$name.time" >> "$logs/$name"
  printf '%-12s %-6s %5d s, %5d s of CPU, began at %4d s\n' "$name" $result $((SECONDS - begin)) $((user + system)) $begin |
    tee -a "$logs/summary" > "$logs/$name.head"
  sed 's/^/\n=== /' "$logs/$name.head" | flock "$logs" cat - "$logs/$name"
  [ $result = passed ]
}

finish() {
  wait
  # Whoever sees only the end of the output has to find the causes there.
  for name in $(awk '$2 == "FAILED" { print $1 }' "$logs/summary"); do
    printf '\n=== The end of %s\n' "$name"
    tail -n 40 "$logs/$name" | cut -c1-400 | tail -c 3500
  done
  grep -h '^RETRIED' "$logs"/*
  printf '\n=== All stages: %d s, and %d s of CPU, on %d cores of %s\n' $SECONDS $(($(cpu_used) - cpu_at_start)) "$(nproc)" \
    "$(LC_ALL=C lscpu | sed -n 's/^ *Model name: *//p' | head -n 1)"
  cat "$logs/summary"
  [ -d ../shared ] || echo 'NOT RUN: the comparisons with recordings of Consul, for ../shared is absent.'
  # A full disk records no failure, so each success has to be on record.
  local unproven=()
  for name in "${expected[@]}"; do grep -q "^$name  *passed" "$logs/summary" || unproven+=("$name"); done
  [ ${#unproven[@]} = 0 ] || { echo "NOT PASSED: ${unproven[*]}"; exit 1; }
  ! grep -q FAILED "$logs/summary"
  exit
}
