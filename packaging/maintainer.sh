# What the scripts of the Debian package and of the RPM share. They contain a copy, since some run without the package's files.

has_systemd() { [ -d /run/systemd/system ]; }
reload_units() { ! has_systemd || systemctl daemon-reload || true; }

# Purging Consul's package deletes the user and leaves its files. The new user gets their IDs, so that it can still read them.
create_user() {
  uid=
  gid=
  for folder in /opt/consul /etc/consul.d /var/lib/consul; do
    [ -d $folder ] || continue
    [ -n "$uid" ] || uid=$(find -H $folder -maxdepth 0 -nouser -printf %U)
    [ -n "$gid" ] || gid=$(find -H $folder -maxdepth 0 -nogroup -printf %G)
  done
  getent group consul > /dev/null || groupadd --system ${gid:+--gid "$gid"} consul
  getent passwd consul > /dev/null ||
    useradd --system ${uid:+--uid "$uid"} --gid consul --home-dir /var/lib/consul --shell /usr/sbin/nologin consul
}

create_directories() {
  # The configuration may come to hold keys and tokens.
  [ -e /etc/consul.d ] || install -d -g consul -m 0750 /etc/consul.d
  for folder in /opt/consul /var/lib/consul; do
    [ -e $folder ] || install -d -o consul -g consul -m 0750 $folder
  done
}

# The package does not ship consul.hcl, because an unedited one would be replaced without a question. Nor is the file added to a
# configuration that has a data directory: it would override files whose names sort before its own. Returns 1 in that case.
create_configuration() {
  if [ -e /etc/consul.d/consul.hcl ] || [ -L /etc/consul.d/consul.hcl ]; then return 1; fi
  if grep -qsiE '^[^#/]*data_dir|"data_dir"' /etc/consul.d/*.hcl /etc/consul.d/*.json; then return 1; fi
  install -m 0644 /usr/share/proconsul/consul.hcl /etc/consul.d || exit
}

# say_next_step new|replacing|upgrade
# The scripts never start or restart the agent: servers that are upgraded together must not restart together.
say_next_step() {
  manual=/usr/share/doc/proconsul
  if has_systemd && systemctl --quiet is-active consul.service; then
    echo 'The running agent stays at its release until: systemctl restart consul'
  elif [ "$1" = replacing ]; then
    echo "Consul's configuration and data are unchanged, and THE AGENT IS NOT RUNNING. Start it with: systemctl start consul"
    echo "On a server, read $manual/operating/migrating.md first."
    echo "Scripts of checks and watches cannot use sudo under this unit; $manual/start/installing.md says how to allow it."
  elif [ "$1" = new ]; then
    echo "Configure the agent in /etc/consul.d (samples: $manual/examples), then run: systemctl enable --now consul"
  fi
}

# The unit stays enabled, for Consul's package or a later installation of this one.
stop_agent() {
  has_systemd || return 0
  systemctl stop consul.service || true
  # Managed proxies outlive the agent.
  systemctl kill consul.service 2> /dev/null || true
}

# Unless Consul's package has provided the unit by now.
disable_absent_unit() {
  link=/etc/systemd/system/multi-user.target.wants/consul.service
  [ -e $link ] || rm -f $link
}
