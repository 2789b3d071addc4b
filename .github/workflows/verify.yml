name: verify

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  verify:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        java: [17, 25]
    # As root on Debian, ./verify installs Maven and what the tests need.
    container:
      image: debian:bookworm
      options: --init --shm-size=2g
    env:
      LANG: C.UTF-8
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: ${{ matrix.java }}
      - run: ./verify
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-java-${{ matrix.java }}
          path: |
            target/verify
            */target/*-reports
            */*/target/*-reports

  docker:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 17
          cache: maven
      - run: ./verify docker
      - run: deploy/docker/try

  helm:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 17
          cache: maven
      # With micromamba, ./verify installs Helm and the Kubernetes control plane. PostGIS runs in a container.
      - uses: mamba-org/setup-micromamba@v2
      - run: ./verify helm
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-helm
          path: |
            target/verify
            */target/*-reports
            */*/target/*-reports
