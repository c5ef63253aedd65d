/**
 * A member joins although it must fetch 1 GB over a slow link, because no timeout ends a join that makes
 * progress. This takes minutes, so only `--long` runs it.
 */
import assert from "node:assert/strict";
import { Site } from "./kit.ts";
import { furtherTest } from "./scope.ts";

/**
 * With such a short log, the large values are compacted away, so a joining member gets the leader's snapshot.
 */
const SHORT_LOG = { env: { ETCD_SNAPSHOT_COUNT: "1000" } };

/** Defines `put COUNT BYTES`, which writes COUNT values of BYTES random bytes over one connection. */
const PUT = `put() {
  head -c "$2" /dev/urandom | base64 -w 0 >/root/value
  i=0
  while [ "$i" -lt "$1" ]; do
    { printf '{"key":"%s","value":"' "$(printf '%s/%06d' "$2" "$i" | base64 -w 0)" && cat /root/value && printf '"}'; } >"/root/put-$((i % 50))"
    i=$((i + 1))
    [ $((i % 50)) -ne 0 ] || for n in $(seq 0 49); do
      [ "$n" = 0 ] || echo next
      printf 'url = http://127.0.0.1:2379/v3/kv/put\\ndata = @/root/put-%s\\noutput = /dev/null\\n' "$n"
    done | curl -sfS -K -
  done
}
`;

for (const [version, megabytes] of [["3.7", 1000]] as const) {
  furtherTest(`a member joins etcd ${version} with ${megabytes} MB over a line of 5 MB/s`, async () => {
    await using site = await Site.up("big-join", { hosts: 2, etcd: version, diskMiB: 8192 });
    const { lab } = site;
    const { n1, n2 } = { n1: "n1", n2: "n2" };
    await site.formed([n1], { nodes: [n1, n2], options: SHORT_LOG });
    await lab.must(n1, `set -e\n${PUT}put ${megabytes} 1000000\nput 7000 10`, { timeoutMs: 900_000 });
    await lab.must(n1, "tc qdisc add dev eth0 root tbf rate 40mbit burst 256k latency 200ms");
    const began = Date.now();
    // 10m is the default deadline. If it ends a run, the next run continues, as with a timer.
    const config = site.config([n1, n2], { options: SHORT_LOG, policy: { deadline: "10m" } });
    const codes: number[] = [];
    do {
      await using run = site.start(config, "apply", "-v");
      codes.push((await run.exited).code);
      console.log(run.stdout() + run.stderr());
    } while (codes.at(-1) === 5 && codes.length < 3);
    assert.equal(codes.at(-1), 0, `exit codes ${codes.join(", ")}`);
    await site.mustBe(n1, n2);
    const bytes = Number(await lab.must(n2, "stat -c %s /var/lib/etcd/default/member/snap/db"));
    assert.ok(bytes > megabytes * 1_000_000, `${bytes} bytes came`);
    // At 5 MB/s, the data cannot have been transferred in less time.
    assert.ok(Date.now() - began > megabytes / 5 * 900, "the line was slow");
  });
}
