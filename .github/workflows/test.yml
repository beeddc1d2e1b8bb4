name: test
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      mode:
        description: all, or long for more seeds and faults
        type: string
        default: all
permissions:
  contents: read
concurrency:
  # In a called workflow, github.workflow is the caller's name, so a push cancels neither the long tests nor a release.
  group: test-${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  build:
    strategy:
      matrix:
        kind: [solution, native, releases]
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    container: buildpack-deps:bookworm # the glibc of the tests
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the last release is built from the history
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/cache@v4
        with:
          path: ~/.nuget/packages
          key: packages-${{ matrix.kind }}-${{ hashFiles('global.json', '*/*/packages.lock.json') }}
      - run: .ci/build "$KIND" artifacts/builds
        env:
          KIND: ${{ matrix.kind }}
      - uses: actions/upload-artifact@v4
        with:
          name: build-${{ matrix.kind }}
          path: artifacts/builds
          compression-level: 0
          retention-days: 3
  test:
    needs: build
    if: ${{ !cancelled() }} # after a failed build, the parts must fail: a skipped job counts as a passed check
    strategy:
      fail-fast: false
      matrix:
        part: [fast, slow, simulations, analyzers, lint, servers, writers, deploy] # those of tests/parts.txt
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.mode == 'long' && 360 || 60 }}
    container:
      # The tests install Debian's packages, create namespaces and start a Docker engine in /tmp.
      image: buildpack-deps:bookworm
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the upgrade trial packs the last release
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/cache@v4
        with:
          path: |
            ~/.nuget/packages
            ~/.npm
          # A cache is written only once, and the parts download different packages.
          key: packages-${{ matrix.part }}-${{ hashFiles('global.json', '*/*/packages.lock.json', 'tests/**/package-lock.json') }}
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Download Loki for the contract test
        run: |
          cd "$(mktemp -d)"
          release=https://github.com/grafana/loki/releases/download/v$LOKI_VERSION
          curl -fsSL --retry 3 -O "$release/loki-linux-amd64.zip" -O "$release/SHA256SUMS"
          sha256sum --check --ignore-missing SHA256SUMS # also fails if the list lacks the archive
          unzip -d /opt/loki loki-linux-amd64.zip
          chmod +x /opt/loki/loki-linux-amd64
          echo WEIR_LOKI=/opt/loki/loki-linux-amd64 >> "$GITHUB_ENV"
        env:
          LOKI_VERSION: 3.7.2
      - uses: actions/download-artifact@v4
        if: matrix.part != 'simulations' && matrix.part != 'analyzers' && matrix.part != 'lint'
        with:
          pattern: build-*
          merge-multiple: true
          path: artifacts/builds
      - run: .ci/run "$PART"
        env:
          WEIR_BUILDS: artifacts/builds
          PART: ${{ matrix.part }}
          WEIR_LONG: ${{ inputs.mode == 'long' && 1 || 0 }}
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: test-results-${{ matrix.part }}
          path: TestResults
  compose: # with the real images; in one job, so that Docker builds each of Weir's once
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: deploy/compose/test.sh standalone --pull
      - run: deploy/compose/test.sh single --pull
        if: ${{ !cancelled() }}
      - run: deploy/compose/test.sh fleet --pull
        if: ${{ !cancelled() }}
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: .ci/audit
