#!/bin/sh
# Process 1 of a Sandbox (sandbox.py). It writes to READY_FILE, and then waits, or boots systemd on an overlay of DEBIAN_ROOT.
#   sandbox.sh READY_FILE [DEBIAN_ROOT]
set -eu
[ $$ = 1 ] || { echo 'This changes mounts, and must run in namespaces of its own.' >&2; exit 1; }

# The kernel's settings belong to the whole machine, so they are read-only.
mount_kernel_folders() {
  mount -t proc proc "$1/proc"
  mount --bind -o ro "$1/proc/sys" "$1/proc/sys"
  mount -t sysfs -o ro sysfs "$1/sys"
  mount -t cgroup2 none "$1/sys/fs/cgroup"
}

mount -t tmpfs none /run
if [ $# = 1 ]; then
  # Where images and containers are stored.
  for folder in /var/lib /var/tmp; do mount -t tmpfs none $folder; done
  mount_kernel_folders ''
  # By this file, scripts that would harm a real machine know where they are.
  touch /run/sandbox
  echo ready > "$1"
  while :; do sleep 3600 & wait; done
fi

mkdir /run/upper /run/work /run/root
mount -t overlay -o "lowerdir=$2,upperdir=/run/upper,workdir=/run/work" overlay /run/root
cd /run/root
mount_kernel_folders /run/root
mount -t tmpfs -o mode=755 none dev
cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty dev
touch dev/console
mkdir dev/pts dev/shm old
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
# Nothing that trims disks, fetches updates or sets the kernel.
for unit in timers.target getty.target e2scrub_reap.service proc-sys-fs-binfmt_misc.automount systemd-journald-audit.socket \
  systemd-binfmt.service systemd-sysctl.service systemd-modules-load.service systemd-pstore.service systemd-remount-fs.service \
  systemd-random-seed.service sys-kernel-config.mount sys-kernel-debug.mount sys-kernel-tracing.mount; do
  ln -sf /dev/null etc/systemd/system/$unit
done
exec 3> "$1"
pivot_root . old
umount -l old
echo ready >&3
exec env -i container=other setpriv --bounding-set=-sys_time,-sys_module,-sys_rawio /lib/systemd/systemd --unit=multi-user.target 3>&-
