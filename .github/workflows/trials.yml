# The trials that take too long for a pull request: see "Scheduled trials" in docs/contributing/releases.md.
name: trials
on:
  schedule:
    - cron: "17 2 * * 3"
  workflow_dispatch:
permissions:
  contents: read
concurrency: trials
jobs:
  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      # The trials boot systemd on an overlay in /tmp.
      image: buildpack-deps:bookworm
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the upgrade starts from the last release
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: apt-get update && apt-get install -y --no-install-recommends debootstrap systemd-container procps
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: deploy/package/build.sh --output /tmp/packages
      - name: Build the packages of the last release
        run: |
          git worktree add --detach /tmp/former "$(cat tests/EndToEnd.Tests/Releases/last/commit)"
          /tmp/former/deploy/package/build.sh --output /tmp/former-packages
      - run: FORMER=$(echo /tmp/former-packages/weir_*.deb) deploy/package/test.sh /tmp/packages/weir_*.deb
  chart-not-tested:
    if: vars.CHART_RUNNER == ''
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - run: echo "::warning::The chart was not tested. Set the variable CHART_RUNNER to a runner with Debian 12 and cgroups v1."
  chart:
    # GitHub's own runners lack cgroups v1.
    if: vars.CHART_RUNNER != ''
    runs-on: ${{ vars.CHART_RUNNER }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
        env:
          DOTNET_INSTALL_DIR: ${{ runner.tool_cache }}/dotnet
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Test the chart on a real kubelet
        run: |
          status=0
          sudo env "PATH=$PATH" "DOTNET_ROOT=$DOTNET_ROOT" deploy/helm/test.sh || status=$?
          if [ "$status" = 77 ]; then
            echo "::error::The chart was not tested. The runner in CHART_RUNNER needs Debian 12 and cgroups v1."
          fi
          exit "$status"
