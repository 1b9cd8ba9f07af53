# For the exit of a script: a signal to the script alone would leave make and the compilers running.

# From /proc, because a new machine has no pgrep.
descendants() {
  local child
  for child in $(grep -ls "^PPid:[[:space:]]*$1\$" /proc/[0-9]*/status | cut -d/ -f3); do
    [ "$child" != $BASHPID ] || continue
    echo "$child"
    descendants "$child"
  done
}

end_descendants() { kill $(descendants $$) 2> /dev/null || true; }
