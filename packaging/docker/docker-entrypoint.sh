#!/bin/sh
# Takes the commands, folders and variables that are documented for Consul's image: docs/start/installing.md.
set -eu
data=${CONSUL_DATA_DIR:-/consul/data}
config=${CONSUL_CONFIG_DIR:-/consul/config}

# The two switches count as on if they are set at all, even to nothing.
manages_user() { [ "$(id -u)" = 0 ] && [ -z "${CONSUL_DISABLE_PERM_MGMT+set}" ]; }
allows_privileged_ports() { [ -n "${CONSUL_ALLOW_PRIVILEGED_PORTS+set}" ]; }

# tini forwards signals, and reaps what the scripts of checks leave behind.
run() { exec tini -s -- "$@"; }

run_consul() {
  if ! manages_user; then
    if allows_privileged_ports && [ "$(id -u)" != 0 ]; then
      echo 'CONSUL_ALLOW_PRIVILEGED_PORTS needs a container that starts as root. Set net.ipv4.ip_unprivileged_port_start instead.' >&2
    fi
    run consul "$@"
  fi
  capabilities=-all
  if allows_privileged_ports; then capabilities=-all,+net_bind_service; fi
  export HOME=/consul
  exec setpriv --reuid=consul --regid=consul --init-groups --inh-caps=$capabilities --ambient-caps=$capabilities tini -s -- consul "$@"
}

# take_over FOLDER [OPTION OF chown]: a read-only mount stays as it is.
take_over() {
  if [ -w "$1" ] && [ "$(stat -L -c %U "$1")" != consul ]; then
    chown ${2:-} consul:consul "$1/" || echo "Cannot change the owner of $1. Make sure that user $(id -u consul) can use it." >&2
  fi
}

# Prints the first IPv4 address of an interface, or else its first IPv6 address that is not link-local.
address_of() {
  ip -json address show dev "$1" 2> /dev/null |
    jq -r '[.[].addr_info[] | select(.family == "inet" or .scope != "link")] | sort_by(.family) | .[0].local // empty' | grep . && return
  echo "The container has no interface $1 with an address. Check CONSUL_BIND_INTERFACE and CONSUL_CLIENT_INTERFACE." >&2
  return 1
}

# Prints the path of a file with CONSUL_LOCAL_CONFIG, which may hold secrets. The configuration folder, and even /tmp, may be read-only.
write_local_config() {
  umask 077
  if [ -w "$config" ] && rm -f "$config/local.json" 2> /dev/null; then
    file=$config/local.json
  else
    file=$(mktemp --suffix=.json 2> /dev/null || mktemp --suffix=.json --tmpdir=/dev/shm)
  fi
  printf '%s\n' "$CONSUL_LOCAL_CONFIG" > "$file"
  if manages_user; then chown consul:consul "$file"; fi
  echo "$file"
}

# Whether the arguments name the configuration folder. Read twice, its lists would have every entry twice.
names_config_folder() {
  case " $* " in
    *"-config-dir"[=\ ]"$config "* | *"-config-dir"[=\ ]"$config/ "*) return 0 ;;
    *) return 1 ;;
  esac
}

case ${1:-} in
  '') set -- agent -dev -client=0.0.0.0 ;;
  consul) shift ;;
  -h | -help | --help | -v | -version | --version) ;;
  -*) set -- agent "$@" ;;
  *) COMP_LINE='consul ' consul | grep -qxF -e "$1" || run "$@" ;;
esac
[ "${1:-}" = agent ] || run_consul "$@"
shift

if [ -n "${CONSUL_BIND_INTERFACE:-}" ]; then
  address=$(address_of "$CONSUL_BIND_INTERFACE")
  set -- "-bind=$address" "$@"
fi
if [ -n "${CONSUL_CLIENT_INTERFACE:-}" ]; then
  address=$(address_of "$CONSUL_CLIENT_INTERFACE")
  set -- "-client=$address" "$@"
fi
[ -z "${CONSUL_DATA_DIR:-}" ] || set -- "-data-dir=$data" "$@"
if [ -n "${CONSUL_LOCAL_CONFIG:-}" ]; then
  file=$(write_local_config)
  [ "$file" = "$config/local.json" ] || set -- "-config-file=$file" "$@"
fi
names_config_folder "$@" || set -- "-config-dir=$config" "$@"
if manages_user; then
  [ -e "$data" ] || mkdir -p "$data"
  take_over "$data" -R
  take_over "$config"
fi
# The default data directory is in the first file, so that every other source overrides it. A flag would override them all.
run_consul agent -config-file=/usr/share/proconsul/image-defaults.json "$@"
