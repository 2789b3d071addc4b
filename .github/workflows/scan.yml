# Looks for published vulnerabilities that have a fix. See "Dependencies" in deploy/releasing.md.
name: scan

on:
  schedule:
    - cron: "43 4 * * 1"
  pull_request:
    paths: ["**/pom.xml"]
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  libraries:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - run: mvn -B -Prelease -DskipTests -pl cli -am package
      - uses: anchore/scan-action@v7
        with:
          sbom: cli/target/sbom.cdx.json
          only-fixed: true
          severity-cutoff: high
          output-format: table

  # Only the makers of a base image can fix it, so this job stops neither a pull request nor a release.
  images:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        service: [topics, kafka, postgis, haproxy, prometheus, grafana]
    env:
      SERVICE: ${{ matrix.service }}
      COMPOSE_PROFILES: monitoring
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - id: build
        run: |
          docker compose build "$SERVICE"
          image=$(docker compose config --format json | jq -er '.services[env.SERVICE].image')
          echo "image=$image" >>"$GITHUB_OUTPUT"
      - uses: anchore/scan-action@v7
        with:
          image: ${{ steps.build.outputs.image }}
          only-fixed: true
          severity-cutoff: critical
          output-format: table
