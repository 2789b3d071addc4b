# Runs the tests that CI leaves out every night, and before each release.
name: full

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  full:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        part: [chaos, slow, release]
    container:
      image: debian:bookworm
      # The chaos tests create network namespaces and mount small file systems.
      options: --init --shm-size=2g --privileged
    env:
      LANG: C.UTF-8
    steps:
      # Without git, the checkout would have only the files.
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates curl git libatomic1 procps
      - uses: actions/checkout@v7
      - uses: ./.github/actions/toolchain
      - run: ./verify full ${{ matrix.part }}
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: logs-full-${{ matrix.part }}
          path: |
            target/verify
            */target/*-reports
            */*/target/*-reports
