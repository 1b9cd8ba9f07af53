# What .ci/run and .ci/extended share. They read this file in the project's folder, `define` their stages, and call `run_stages`.

# A skipped test is a failure, and so is a warning.
export CI=true
export BUILD_CACHE=${BUILD_CACHE-${XDG_CACHE_HOME:-$HOME/.cache}/proconsul}
. .ci/processes.sh

stages=()
declare -A commands kinds needs selected jobs

# define [--gate | --background] NAME COMMAND [NEEDED…]
# Stages begin in the order of their definitions, and only if the earlier stages that they need have passed. The failure of a gate
# ends the run. A stage in the background runs beside the following ones, until one of them needs it.
define() {
  local kind=
  [[ $1 != --* ]] || { kind=${1#--}; shift; }
  stages+=("$1")
  commands[$1]=$2
  kinds[$1]=$kind
  needs[$1]=${*:3}
}

select_stage() {
  local needed
  selected[$1]=yes
  for needed in ${needs[$1]}; do select_stage "$needed"; done
}

has_passed() { grep -q "^$1  *passed" "$logs/summary"; }

# Waits for what the stage needs.
may_begin() {
  local needed
  for needed in ${needs[$1]}; do
    [ -z "${jobs[$needed]:-}" ] || wait "${jobs[$needed]}"
    jobs[$needed]=
    has_passed "$needed" || return
  done
}

# run_stages [--here] [STAGE…]
run_stages() {
  local is_here= name
  [ "${1:-}" != --here ] || { is_here=yes; shift; }
  local named=("$@")
  [ $# != 0 ] || named=("${stages[@]}")
  for name in "${named[@]}"; do
    [ -n "$name" ] && [ -n "${commands[$name]:-}" ] && select_stage "$name" && continue
    echo "usage: .ci/${0##*/} [--here] [STAGE…]" >&2
    echo "The stages are: ${stages[*]}" >&2
    exit 2
  done
  if [ -z "$is_here" ] && [ -n "$BUILD_CACHE" ] && [ -e .git ] && [ ! -e .build ] && [ -z "$(git status --porcelain)" ]; then
    # A new clone has nothing compiled, so its commit is tested where the last one was.
    exec .ci/in-cache ".ci/${0##*/}" --here "$@"
  fi

  logs=$(mktemp -d) || exit
  trap 'end_descendants; rm -rf "$logs"' EXIT
  cpu_at_start=$(cpu_used)
  for name in "${stages[@]}"; do
    [ -n "${selected[$name]:-}" ] || continue
    if [ "${kinds[$name]}" = background ]; then
      may_begin "$name" || continue
      stage "$name" sh -c "${commands[$name]}" &
      jobs[$name]=$!
    elif ! { may_begin "$name" && stage "$name" sh -c "${commands[$name]}"; }; then
      [ "${kinds[$name]}" != gate ] || break
    fi
  done
  finish
}

# Seconds, of the whole machine: containers and daemons are nobody's children.
cpu_used() { awk -v tick="$(getconf CLK_TCK)" '$1 == "cpu" { print int(($2 + $3 + $4 + $7 + $8) / tick) }' /proc/stat; }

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
  for name in "${stages[@]}"; do [ -z "${selected[$name]:-}" ] || has_passed "$name" || unproven+=("$name"); done
  [ ${#unproven[@]} = 0 ] || { echo "NOT PASSED: ${unproven[*]}"; exit 1; }
  ! grep -q FAILED "$logs/summary"
  exit
}
