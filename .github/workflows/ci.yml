# The same stages as on a developer's machine: docs/internals/testing.md.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  all:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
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
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba
      - name: Run all stages
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          .ci/run
        env:
          BUILD_CACHE: ""
