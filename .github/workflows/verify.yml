name: verify

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  # The README's command, as an ordinary user.
  core:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/toolchain
        with:
          cache: maven
      - run: mvn -B verify

  # Each limit is about three times what the job takes on two cores, or more; see tests/running.md.
  verify:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # As root on Debian, ./verify installs what the tests need.
    container:
      image: debian:bookworm
      # .ci/bare-machine creates namespaces, which only a privileged container may do.
      options: --init --shm-size=2g --privileged
    env:
      LANG: C.UTF-8
    steps:
      # Node.js needs libatomic1.
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates curl libatomic1 procps python3
      - uses: actions/checkout@v7
      - uses: ./.github/actions/toolchain
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-verify
          path: |
            target/verify
            */target/*-reports
            */*/target/*-reports

  docker:
    runs-on: ubuntu-24.04
    timeout-minutes: 75
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/toolchain
        with:
          cache: maven
      - run: ./verify docker
      - run: sudo apt-get update && sudo apt-get install -y mosquitto
      - run: deploy/docker/try

  helm:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/toolchain
        with:
          cache: maven
      # With micromamba, ./verify installs Helm and the Kubernetes control plane. PostGIS runs in a container.
      - uses: mamba-org/setup-micromamba@v3
      - run: ./verify helm
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-helm
          path: |
            target/verify
            */target/*-reports
            */*/target/*-reports
