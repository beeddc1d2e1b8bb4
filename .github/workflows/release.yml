# Images are published only if the repository variable IMAGE_PREFIX is set: see docs/contributing/releases.md.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
env:
  IMAGE_PREFIX: ${{ vars.IMAGE_PREFIX }}
jobs:
  test: # includes the vulnerability audit
    uses: ./.github/workflows/test.yml
  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container: buildpack-deps:bookworm # a newer glibc would raise the version that the binary requires
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: |
          dpkg --add-architecture arm64 && apt-get update
          apt-get install -y --no-install-recommends rpm rpmlint cpio jq kcat qemu-user libssl3:arm64 libstdc++6:arm64
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: |
          micromamba create -y -p /opt/tools --override-channels -c conda-forge kubernetes-helm=4.2.0 syft=1.44.0
          echo /opt/tools/bin >> "$GITHUB_PATH"
      - run: WEIR_TAG=$GITHUB_REF_NAME deploy/package/release.sh
      - run: deploy/package/verify.sh
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: artifacts/release
  publish:
    needs: [test, packages]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --notes "See CHANGELOG.md." ./*
        env:
          GH_TOKEN: ${{ github.token }}
  images:
    needs: [test, packages]
    if: vars.IMAGE_PREFIX != ''
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - &login
        run: docker login "${IMAGE_PREFIX%%/*}" --username "$REGISTRY_USER" --password-stdin <<< "$REGISTRY_PASSWORD"
        env:
          REGISTRY_USER: ${{ secrets.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
      - run: deploy/package/images.sh push "$IMAGE_PREFIX"
  image-tags:
    needs: images
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
      - *login
      - run: deploy/package/images.sh join "$IMAGE_PREFIX"
