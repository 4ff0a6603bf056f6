# Runs all tests, then publishes the page on GitHub Pages and attaches the packages and the programs to a release.
# With the secret CARGO_REGISTRY_TOKEN, it also publishes the crates.
# Started by hand, it only builds and tests. See docs/HOSTING.md.
name: release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # The sitemap and link previews need the page's absolute URL. Only GitHub knows it, because Pages may have a custom domain.
  site-url:
    runs-on: ubuntu-24.04
    permissions:
      pages: read
    outputs:
      url: ${{ steps.pages.outputs.url }}
    steps:
      - id: pages
        env:
          GH_TOKEN: ${{ github.token }}
          URL: ${{ vars.VITRINE_SITE_URL }}
        run: |
          if [ -z "$URL" ] && ! URL=$(gh api "repos/$GITHUB_REPOSITORY/pages" --jq '.html_url // ""'); then
            URL=
            echo "::warning::The URL of GitHub Pages is unknown, so this release has no sitemap and no preview images. Is Pages enabled?"
          fi
          echo "url=$URL" >> "$GITHUB_OUTPUT"

  test:
    needs: site-url
    uses: ./.github/workflows/test.yml
    with:
      site-url: ${{ needs.site-url.outputs.url }}

  server:
    needs: site-url
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: linux-x64, runner: ubuntu-24.04, target: x86_64-unknown-linux-musl }
          - { name: macos-arm64, runner: macos-15, target: aarch64-apple-darwin }
          - { name: macos-x64, runner: macos-15-intel, target: x86_64-apple-darwin }
          - { name: windows-x64, runner: windows-2025, target: x86_64-pc-windows-msvc }
    name: servers for ${{ matrix.name }}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    defaults:
      run:
        shell: bash
    env:
      CARGO_BUILD_TARGET: ${{ matrix.target }}
      # A new Windows does not have Microsoft's C runtime.
      CARGO_TARGET_X86_64_PC_WINDOWS_MSVC_RUSTFLAGS: -C target-feature=+crt-static
      PLATFORM: ${{ matrix.name }}
    steps:
      - uses: actions/checkout@v7
      - run: rustup target add "$CARGO_BUILD_TARGET"
      - if: runner.os == 'Linux'
        run: sudo apt-get update && sudo apt-get install -y musl-tools
      - name: Test the engine and the server
        run: cargo test --locked --no-fail-fast -p vitrine-node -p vitrine-core -p vitrine-server
      - name: Test the service and start.ps1
        if: runner.os == 'Windows'
        run: |
          cargo test --locked -p vitrine-server --test windows -- --ignored
          cargo test --locked -p vitrine-import --test powershell
      - name: Build the programs
        env:
          # SARIF reports link to the manual.
          VITRINE_SITE_URL: ${{ needs.site-url.outputs.url }}
        run: cargo build --locked --profile dist -p vitrine-server -p vitrine-servers -p vitrine-cli
      - name: Check that they start, and pack them
        run: |
          mkdir archives
          for package in vitrine-server vitrine-servers vitrine-cli; do
            # The program of vitrine-cli is `vitrine`.
            program=${package%-cli}
            built="target/$CARGO_BUILD_TARGET/dist/$program"
            if [ "$RUNNER_OS" = Windows ]; then
              cp "$built.exe" .
              7z a "archives/$package-$PLATFORM.zip" "$program.exe" LICENSE*
            else
              cp "$built" .
              tar -czf "archives/$package-$PLATFORM.tar.gz" "$program" LICENSE*
            fi
          done
          ./vitrine-server --version
          ./vitrine-servers --help
          ./vitrine run tests/package/cli/scenarios/passes.vitrine
      - uses: actions/setup-python@v6
        with:
          python-version: "3.12"
      - name: Build the wheel, and check that it starts a cluster
        run: |
          # The Linux program is static, so it runs with glibc as well as musl.
          if [ "$RUNNER_OS" = Linux ]; then tags="--compatibility manylinux_2_17 musllinux_1_2"; fi
          cargo xtask wheel $tags
          cp target/wheels/*.whl archives
          python -m pip install archives/*.whl
          python -c "from pytest_vitrine import Servers; Servers.cluster().wait_until('whole for 100ms')"
      - uses: actions/upload-artifact@v7
        with:
          name: servers-${{ matrix.name }}
          path: archives
          if-no-files-found: error
          overwrite: true

  # What a newcomer does on the other systems. Nothing of it is published.
  xtask:
    strategy:
      fail-fast: false
      matrix:
        runner: [macos-15, windows-2025]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - run: cargo test --locked -p xtask
      - run: cargo xtask package

  pages:
    if: github.event_name == 'push'
    needs: [test, server, xtask]
    runs-on: ubuntu-24.04
    permissions:
      actions: write
      contents: read
    steps:
      - name: Start pages.yml on the default branch
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh workflow run pages.yml --raw-field "run=$GITHUB_RUN_ID"

  crates:
    needs: [test, server, xtask]
    runs-on: ubuntu-24.04
    # The first release waits ten minutes for each crate after the fifth.
    timeout-minutes: 120
    env:
      HAS_TOKEN: ${{ secrets.CARGO_REGISTRY_TOKEN != '' }}
    steps:
      - uses: actions/checkout@v7
      - name: Check that the packaged crates build
        # Cargo skips the crates with `publish = false`.
        run: cargo publish --locked --workspace --dry-run
      # Here, so that no build script runs beside the token.
      - run: cargo build --locked --package xtask
      - name: Check that the tag names this version
        # Publishing skips a version that is already there, so it would pass without uploading anything.
        if: github.event_name == 'push'
        run: grep --line-regexp --fixed-strings "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - if: github.event_name == 'push' && env.HAS_TOKEN == 'true'
        env:
          CARGO_REGISTRY_TOKEN: ${{ secrets.CARGO_REGISTRY_TOKEN }}
        run: cargo xtask publish --no-verify

  attach:
    if: github.event_name == 'push'
    needs: [test, server, xtask]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: page
      - uses: actions/download-artifact@v8
        with:
          pattern: servers-*
          merge-multiple: true
      - name: Pack the page
        run: cd dist && zip -r ../vitrine-page.zip .
      - run: sha256sum vitrine-* *.whl > SHA256SUMS
      - name: Attach the packages to the release of this tag
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          TAG: ${{ github.ref_name }}
        run: gh release view "$TAG" >/dev/null 2>&1 || gh release create "$TAG" --generate-notes; gh release upload "$TAG" vitrine-* *.whl SHA256SUMS --clobber
