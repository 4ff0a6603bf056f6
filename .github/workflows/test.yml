# Runs the layers of `cargo xtask test` in parallel jobs: the gate for every commit, and all layers at night and for a release.
# release.yml calls it too, and publishes the page that it tested.
name: test
on:
  pull_request:
  push:
    branches: [main]
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:
  workflow_call:
    inputs:
      release:
        description: Whether to run the release check too
        type: boolean
        default: true
      site-url:
        description: Where the page will be published, for its sitemap and link previews
        type: string
        default: ""

permissions:
  contents: read

concurrency:
  group: test-${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  LANG: C.UTF-8
  # The Go and Java examples get their clients from the Go module proxy and Maven Central.
  VITRINE_CURRENT_CLIENTS: 1

jobs:
  test:
    name: ${{ matrix.layers }}
    strategy:
      fail-fast: false
      matrix:
        layers: [lint scripts, native long, wasm smoke, python java]
    runs-on: ubuntu-24.04
    container: &debian
      # xtask installs Firefox, WebKit and Wine only on Debian, and Debian 12 has redis-server 7.0.15.
      # Rust is pinned so that a new clippy lint cannot fail an unrelated pull request.
      image: rust:1.95-bookworm
      # An init process reaps the servers that tests kill. Browsers need more than Docker's 64 MB of shared memory.
      options: --init --shm-size 2g
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
        with:
          cache-key: ${{ matrix.layers }}
      - run: cargo xtask test --strict ${{ matrix.layers }}

  page:
    runs-on: ubuntu-24.04
    container: *debian
    timeout-minutes: 60
    env:
      VITRINE_SITE_URL: ${{ inputs.site-url }}
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
      - run: cargo xtask test --strict page
      - uses: actions/upload-artifact@v7
        with:
          name: page
          path: |
            dist
            package
            vitrine-*.tgz
          if-no-files-found: error
          overwrite: true

  browser:
    needs: page
    runs-on: ubuntu-24.04
    container: *debian
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
      - uses: actions/download-artifact@v8
        with:
          name: page
      - run: cargo xtask test --strict --prebuilt browser

  # The release check: the layers that the gate leaves out.
  release:
    name: ${{ matrix.layers }}
    if: inputs.release || github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    needs: page
    strategy:
      fail-fast: false
      matrix:
        layers: [exhaustive, chromium, examples, git, firefox, webkit, oldest, systems wine]
    runs-on: ubuntu-24.04
    container: *debian
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
        with:
          cache-key: ${{ matrix.layers }}
      - uses: actions/download-artifact@v8
        with:
          name: page
      # Debian 12's Go is too old for the example.
      - if: matrix.layers == 'examples'
        uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false
      # One test installs the npm package from this clone, and a tag is checked out without a branch.
      - run: git switch --force-create main
      - run: cargo xtask test --strict --prebuilt ${{ matrix.layers }}

  # The gate's one status check, for branch protection. It always runs, because GitHub counts a skipped check as passed.
  passed:
    if: always()
    needs: [test, page, browser]
    runs-on: ubuntu-24.04
    steps:
      - if: needs.test.result != 'success' || needs.page.result != 'success' || needs.browser.result != 'success'
        run: exit 1
