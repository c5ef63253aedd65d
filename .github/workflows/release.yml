# Builds the files of a tag such as v0.4.0, and puts them into a draft release. Publish the draft by hand.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # The results of the gate name earlier commits.
          fetch-depth: 0
      - name: Build
        run: npx -y deno@2.9.5 task release --tag "$GITHUB_REF_NAME"
      - name: Create the draft
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file dist/NOTES.md dist/quorate* dist/SHA256SUMS
