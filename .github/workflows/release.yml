# Builds, tests and publishes a release for a tag `v*`. A run that is started by hand publishes nothing.
# .github/RELEASING.md lists the settings that it needs.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  version:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - if: github.ref_type == 'tag'
        run: .github/check-tag "$GITHUB_REF_NAME"

  package:
    name: package (${{ matrix.part }})
    needs: version
    strategy:
      fail-fast: false
      matrix:
        include:
          - part: x86_64
            target: x86_64-unknown-linux-gnu
          - part: aarch64
            target: aarch64-unknown-linux-gnu
            apt: qemu-user libc6-arm64-cross
          - part: windows
            target: x86_64-pc-windows-gnu
            apt: wine wine64 gcc-mingw-w64-x86-64-win32
          - part: macos
            target: aarch64-apple-darwin
          - part: macos-x86_64
            target: x86_64-apple-darwin
          - part: vsix
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - if: matrix.apt
        run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends ${{ matrix.apt }}
      - if: matrix.target
        run: rustup target add ${{ matrix.target }}
      - run: compiler/package ${{ matrix.part }}
      - uses: actions/upload-artifact@v7
        with:
          name: package-${{ matrix.part }}
          path: target/dist/verdi*
          if-no-files-found: error

  site:
    needs: version
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: rustup target add wasm32-unknown-unknown
      - run: cargo install --locked mdbook --version '^0.5'
      - run: compiler/verdi-playground/build
      - uses: actions/upload-pages-artifact@v5
        with: { path: target/site, retention-days: 30 }

  installed:
    name: installed (${{ matrix.part }})
    needs: package
    strategy:
      fail-fast: false
      matrix:
        include:
          - { part: x86_64, runner: ubuntu-24.04 }
          - { part: aarch64, runner: ubuntu-24.04-arm }
          - { part: windows, runner: windows-latest }
          - { part: macos, runner: macos-latest }
          - { part: macos-x86_64, runner: macos-26-intel }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: actions/setup-python@v6
        with: { python-version: "3.13" }
      - uses: actions/download-artifact@v8
        with: { name: "package-${{ matrix.part }}", path: dist }
      - run: python tests/installed/packages.py dist

  # The other publications wait for this one, so its condition and its approval also cover them.
  release:
    if: github.event_name == 'push'
    needs: [installed, site]
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with: { pattern: package-*, merge-multiple: true }
      - run: sha256sum verdi* >SHA256SUMS
      - run: >-
          gh release create "$GITHUB_REF_NAME" verdi* SHA256SUMS --verify-tag --title "Verdi ${GITHUB_REF_NAME#v}"
          --notes "See the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)."
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}

  pypi:
    if: vars.PUBLISH_PYPI == 'true'
    needs: release
    runs-on: ubuntu-24.04
    environment: pypi
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with: { pattern: package-*, merge-multiple: true }
      - run: mkdir dist && mv ./*.whl dist
      - uses: pypa/gh-action-pypi-publish@release/v1
        with: { skip-existing: true }

  marketplace:
    if: vars.PUBLISH_MARKETPLACE == 'true'
    needs: release
    runs-on: ubuntu-24.04
    environment: marketplace
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - uses: actions/download-artifact@v8
        with: { name: package-vsix, path: editors/vscode }
      - run: npm ci --ignore-scripts && npx vsce publish --oidc --skip-duplicate --packagePath ./*.vsix
        working-directory: editors/vscode

  pages:
    if: vars.PUBLISH_PAGES == 'true'
    needs: release
    runs-on: ubuntu-24.04
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    permissions:
      pages: write
      id-token: write
    steps:
      - id: deploy
        uses: actions/deploy-pages@v5
