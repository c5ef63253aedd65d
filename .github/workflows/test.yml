# The default run without the test hosts. GitHub sets CI=true, so a skipped test is a failure.
name: test

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    container:
      image: node:22-bookworm
      # Some tests mount a tmpfs, and some need a first process that reaps orphans.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Install the programs that the tests run
        run: |
          chown -R root: .
          apt-get update -qq
          apt-get install -qq -y --no-install-recommends openssh-server pyflakes3 shellcheck systemd
      - name: Test
        run: npx -y deno@2.9.5 task test pure local
      - name: Check the types with Deno, including the examples in comments and docs
        run: npx -y deno@2.9.5 task check
