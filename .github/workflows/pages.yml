# Publishes the page that a run of release.yml has built and tested. It is a separate workflow so that it runs on the default branch:
# the environment github-pages rejects deployments from a tag unless its rules are changed.
name: pages
on:
  workflow_dispatch:
    inputs:
      run:
        description: The ID of a run of the release workflow (the number in its URL)
        required: true

permissions:
  actions: read
  pages: write
  id-token: write

concurrency: pages

jobs:
  deploy:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: page
          run-id: ${{ inputs.run }}
          github-token: ${{ github.token }}
      - uses: actions/upload-pages-artifact@v5
        with:
          # A run keeps the artifacts of earlier attempts, and deploy-pages fails if two have the same name.
          name: github-pages-${{ github.run_attempt }}
          path: dist
      - id: deploy
        uses: actions/deploy-pages@v5
        with:
          artifact_name: github-pages-${{ github.run_attempt }}
