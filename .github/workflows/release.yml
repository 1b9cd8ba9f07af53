# Publishes the release of a tag: docs/internals/releasing.md.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  names:
    runs-on: ubuntu-24.04
    outputs:
      image: ${{ steps.image.outputs.name }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Refuse a tag that is not the version in the source
        run: |
          packaging=packaging
          . packaging/names.sh
          [ "$GITHUB_REF_NAME" = "v$version" ] || { echo "The tag is $GITHUB_REF_NAME, but the source has version $release."; exit 1; }
      - name: Name the image after the repository, in the lower case that registries demand
        id: image
        run: echo "name=ghcr.io/${GITHUB_REPOSITORY,,}" >> "$GITHUB_OUTPUT"

  build:
    needs: names
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    container:
      image: swift:6.3-bookworm
      # As in ci.yml.
      options: --privileged --init --volume /tmp --volume /var/lib/containers
    env:
      IMAGE_NAME: ${{ needs.names.outputs.image }}
      DEBFULLNAME: ${{ vars.MAINTAINER_NAME }}
      DEBEMAIL: ${{ vars.MAINTAINER_EMAIL || format('{0}@users.noreply.github.com', github.repository_owner) }}
    steps:
      # Debian offers the source of its current glibc only, so that is the one to link.
      - name: Install what the next steps need
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates curl git libc6-dev make
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: azure/setup-helm@v4
      - name: Build
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          make dist
          make glibc-source
      - name: Test the binary's modules, and the files that will be published
        run: |
          make test BUILD=release
          make package-tests systems-tests PACKAGES=.build/dist
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.runner }}
          path: .build/dist
          include-hidden-files: true
          if-no-files-found: error

  publish:
    needs: [names, build]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    env:
      IMAGE_NAME: ${{ needs.names.outputs.image }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
        with:
          path: parts
      - name: Write one file of checksums for both architectures, and sign it if there is a key
        run: |
          mkdir dist
          # Both have the chart and the source of glibc.
          for part in parts/*; do cp "$part"/* dist; done
          if [ -n "$PRIVATE_KEY" ]; then
            gpg --batch --import <<< "$PRIVATE_KEY"
            SIGNING_KEY=$(gpg --list-secret-keys --with-colons | awk -F: '$1 == "fpr" && !found++ { print $10 }')
            export SIGNING_KEY
          fi
          packaging/checksums dist
        env:
          PRIVATE_KEY: ${{ secrets.SIGNING_KEY }}
      - name: Push the image that the chart names
        run: |
          buildah login --username "$GITHUB_ACTOR" --password-stdin "${IMAGE_NAME%%/*}" <<< "$TOKEN"
          buildah manifest create both
          for archive in dist/*.oci.tar; do buildah manifest add both "oci-archive:$archive"; done
          buildah manifest push --all both "docker://$IMAGE_NAME:${GITHUB_REF_NAME#v}"
        env:
          TOKEN: ${{ github.token }}
      - name: Attach the files to the release
        run: |
          gh release create "$GITHUB_REF_NAME" dist/* --repo "$GITHUB_REPOSITORY" --verify-tag --title "Proconsul ${GITHUB_REF_NAME#v}" \
            --notes "See the [changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md)."
        env:
          GH_TOKEN: ${{ github.token }}
