# Runs the README's two commands and the stages of .ci/run, each on a runner of its own.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  readme:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      # CI=true would add the checks that the stages run.
      - run: env -u CI examples/kv/demo --check
      - run: env -u CI mvn -B -ntp verify

  stage:
    # Not ubuntu-latest: the tests need Redis 7.0, which this release packages.
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        # The platform tour skips ARM64 here, because Ubuntu keeps those packages in another archive.
        stage: [alerts chart, verify, simulations, platforms, harness, site, release]
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the latest release is built from the history
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - uses: mamba-org/setup-micromamba@v2 # fetches Kubernetes and other JDKs
        with:
          init-shell: none
      - name: Let the harness attach strace to its servers
        run: sudo sysctl kernel.yama.ptrace_scope=0
      - run: .ci/run tools ${{ matrix.stage }}
