# The same stages as on a developer's machine: docs/internals/testing.md.
name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  all:
    strategy:
      fail-fast: false
      matrix:
        # The extended stages run every night, for tags and on request.
        script: >-
          ${{ fromJSON((github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' || github.ref_type == 'tag')
          && '["run", "extended"]' || '["run"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.script == 'run' && 90 || 300 }}
    container:
      image: swift:6.3-bookworm
      # The tests make network namespaces, and run systemd, containers and Kubernetes. Overlay mounts need a real file system.
      options: --privileged --init --volume /tmp --volume /var/lib/containers
    steps:
      - name: Install what the next steps need
        run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates curl git make
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # The rolling upgrade builds an earlier commit.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba
      - name: Run all stages
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          .ci/${{ matrix.script }}
        env:
          BUILD_CACHE: ""

  macos:
    runs-on: macos-26
    timeout-minutes: 60
    # Nobody has compiled the project on a Mac yet. Once this job has passed, it becomes binding.
    continue-on-error: true
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Build the client library
        run: swift build --product ConsulClient
      - name: Build the agent
        run: |
          brew install libyaml
          yaml=$(brew --prefix libyaml)
          swift build --product proconsul -Xcc "-I$yaml/include" -Xlinker "-L$yaml/lib"
        env:
          PROCONSUL_AGENT: "1"
      - name: Keep a key and a service through a crash
        run: |
          consul=.build/debug/proconsul
          start() {
            $consul agent -server -bootstrap -bind=127.0.0.1 -data-dir="$RUNNER_TEMP/data" &
            curl --fail --silent --retry 30 --retry-delay 1 --retry-all-errors 'http://127.0.0.1:8500/v1/catalog/nodes?consistent'
          }
          start
          $consul kv put color blue
          $consul services register -name=web -port=8080
          kill -9 $!
          start
          test "$($consul kv get color)" = blue
          dig +short @127.0.0.1 -p 8600 web.service.consul SRV | grep 8080
          $consul leave
