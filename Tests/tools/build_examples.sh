#!/bin/sh
# Builds examples/swift, a package of its own, into .build/example-programs. Then checks that a package can name this one by git
# URL and version, for which SwiftPM has stricter rules, even if it has targets that are called like ours.
set -eu
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
build() { PROCONSUL_SCRATCH=.build/examples .ci/swift quick --package-path examples/swift "$@"; }
build > "$work/log" 2>&1 || { cat "$work/log"; exit 1; }
if grep "^$PWD/\(Sources\|examples\)/.*warning:" "$work/log"; then exit 1; fi
tail -1 "$work/log"
products=$(build --show-bin-path)
for example in examples/swift/Sources/*; do
  install -Dt .build/example-programs "$products/${example##*/}"
done

mkdir -p "$work/proconsul" "$work/user/Sources/Server"
cp -r Package.swift Sources Tests "$work/proconsul"
cd "$work/proconsul"
git init -q
git add -A
git -c user.name=test -c user.email=test@example.org commit -q -m release
git tag v1.0.0
cd "$work/user"
echo 'import ConsulClient' > Sources/Server/main.swift
cat > Package.swift << END
// swift-tools-version: 6.2
import PackageDescription

let package = Package(
  name: "user", dependencies: [.package(url: "file://$work/proconsul", from: "1.0.0")],
  targets: [.executableTarget(name: "Server", dependencies: [.product(name: "ConsulClient", package: "proconsul")])])
END
# SwiftPM remembers the commit of each version that it has seen; this one is to be forgotten.
swift build --security-path "$work/security" --print-manifest-job-graph > /dev/null 2> log || { cat log; exit 1; }
echo 'A package can depend on this one by version.'
