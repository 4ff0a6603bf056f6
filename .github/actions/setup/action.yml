name: Set up a test job
description: Prepares the container, installs Node.js and restores compiled dependencies. cargo xtask installs all other tools.
inputs:
  cache-key:
    description: Separates the caches of the jobs in a matrix.
    default: ""
runs:
  using: composite
  steps:
    # The runner mounts both folders with its own user ID. Git and Firefox refuse a folder that another user owns.
    - run: chown root "$HOME" "$GITHUB_WORKSPACE"
      shell: bash
    # Debian 12 has Node.js 18, and the npm package needs 20.
    - uses: actions/setup-node@v7
      with:
        node-version: 22
    - uses: Swatinem/rust-cache@v2
      with:
        key: ${{ inputs.cache-key }}
        # Pull requests read the caches of main. Their own would evict those.
        save-if: ${{ github.ref == 'refs/heads/main' }}
