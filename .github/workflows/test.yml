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
        # Quorate loads a plugin only if no other user owns a folder above it, and the runner owns those above the checkout.
        run: |
          chown -R root: .
          chown root: /__w ..
          apt-get update -qq
          apt-get install -qq -y --no-install-recommends openssh-server pyflakes3 shellcheck systemd
      - name: Test
        run: npx -y deno@2.9.5 task test pure local
      - name: Check the types with Deno, including the examples in comments and docs
        run: npx -y deno@2.9.5 task check

  # The tests use a stand-in for the runtime of `deno compile`. This job downloads and starts the real one.
  compile:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Build with the task, whose smoke test must not fall back to the self-extracting file
        run: |
          npx -y deno@2.9.5 task compile --arch x86_64
          dist/quorate-*-linux-x86_64 --version | grep 'deno compile'
      - name: Build with a plain deno compile
        run: |
          npx -y deno@2.9.5 compile -A --no-code-cache -o dist/plain src/main.ts
          sudo install -m 755 dist/plain /usr/local/bin/quorate
          quorate --version | grep 'deno compile'
      - name: Check a playbook
        run: |
          cd "$(mktemp -d)"
          quorate types
          install -m 644 .quorate/example.ts playbook.ts
          quorate check playbook.ts
      - name: Let the timer start a run
        run: |
          sudo mkdir /etc/quorate
          sudo tee /etc/quorate/quorate.yaml <<'END'
          version: 1
          ssh: { port: 1 }
          nodes: { n1: { host: 127.0.0.1 } }
          services: { db: { plugin: etcd, members: [n1] } }
          END
          sudo quorate schedule install --every 5s
          timeout 120 sh -c 'until sudo grep -qs runEnded /var/lib/quorate/journal.jsonl; do sleep 1; done'
          sudo quorate schedule remove
