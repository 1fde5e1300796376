# At a tag such as v0.8.0, builds every package and attaches it to a draft of the release. A maintainer publishes that.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  packages:
    runs-on: ubuntu-24.04
    # The images take their shell from apt, and only Debian has both architectures in one archive.
    container:
      image: rust:1-bookworm
      options: --privileged # for buildah
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: azure/setup-helm@v5
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: apt-get update && apt-get install -y buildah gh python3-venv
      - run: realfs/package/build release "$GITHUB_REF_NAME"
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." target/packages/*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
