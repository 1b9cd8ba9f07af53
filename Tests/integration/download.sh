#!/usr/bin/env bash
# Downloads what the tests need and cannot fetch from inside their network namespaces, unless it is in .build already.
#
#   Tests/integration/download.sh [PYTHON]
#
# PYTHON has pip; it is that of .build/venv by default.
set -euo pipefail
project=$(cd "$(dirname "$0")/../.." && pwd)
python=${1:-$project/.build/venv/bin/python}
mkdir -p "$project/.build"
work=$(mktemp -d "$project/.build/download.XXXXXX")
trap 'rm -rf "$work"' EXIT

# The tests of py-consul, which only its source package has.
version=$(sed -n 's/^py-consul==//p' "$project/Tests/integration/requirements.txt")
suite=$project/.build/py-consul-$version
if [ ! -d "$suite" ]; then
  "$python" -m pip download -q --no-deps --no-binary py-consul -d "$work" "py-consul==$version"
  tar -xzf "$work/py_consul-$version.tar.gz" -C "$work" "py_consul-$version/tests" "py_consul-$version/pyproject.toml"
  mv "$work/py_consul-$version" "$suite"
fi

# unpack RELEASE PACKAGE PROGRAM [HASH] puts a program of another release of Debian into .build/PROGRAM. The package is not installed: the
# system's own packages and lists stay as they are.
unpack() {
  local folder=$project/.build/$3
  [ ! -x "$folder/$3" ] || return 0
  mkdir -p "$folder" "$work/$3"/{lists,cache/archives}/partial
  cd "$work/$3"
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian $1 main" >sources.list
  local options=(-qq -o Dir::Etc::SourceList="$PWD/sources.list" -o Dir::Etc::SourceParts=/dev/null
    -o Dir::State::Lists="$PWD/lists" -o Dir::Cache="$PWD/cache" -o APT::Sandbox::User=root)
  apt-get "${options[@]}" update >&2
  apt-get "${options[@]}" download "$2" >&2
  [ -z "${4:-}" ] || echo "$4 $(echo "$2"_*.deb)" | sha256sum --check --quiet >&2
  dpkg-deb --extract "$2"_*.deb .
  mv "usr/bin/$3" "$folder/$3"
}

# Consul 1.8.7, as Debian 11 has it.
case $(dpkg --print-architecture) in
  amd64) hash=e4e888bba104daba1d9161f49bfc52649a7e4efd45b1a7ead5bc54f2cb9c89d9 ;;
  arm64) hash=7318cfa77a7ba6f71dd096e44353279de246ffc6561216ace42353685dcf8255 ;;
  *) echo "there is no known package of Consul for this architecture" >&2; exit 1 ;;
esac
unpack bullseye consul consul $hash

# etcd 3.5, which only the benchmarks need.
[ -z "${WITH_ETCD:-}" ] || unpack trixie etcd-server etcd

# Programs that Debian lacks. Its own Prometheus is built without service discovery through Consul.
packages=(actionlint coredns etcd kubernetes-{client,node,server}=1.34 kubernetes-helm
  nomad=1.11 prometheus=2.34 terraform=1.15 terraform-provider-consul=2.23 traefik=3.7 vault=2.0)
folder=$(realpath "$project/.build")/conda
if ! command -v micromamba > /dev/null; then
  echo "micromamba is not installed, so the tests with these programs cannot run: ${packages[*]}" >&2
elif [ "$(cat "$folder/packages" 2> /dev/null)" != "${packages[*]}" ]; then
  rm -rf "$folder"
  micromamba create --yes --quiet --prefix "$folder" --override-channels --channel conda-forge "${packages[@]}" >&2
  echo "${packages[*]}" > "$folder/packages"
fi
