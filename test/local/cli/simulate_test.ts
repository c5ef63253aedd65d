/** `quorate simulate`, as a user runs it. */
import assert from "node:assert/strict";
import { emptyFolder, unreachable, withConfig } from "../../files/cli/run.ts";

withConfig.test("simulate plays schedules without asking any host, and a seed again as a timeline", async ({ run }) => {
  const many = await run("simulate", "--seeds", "20");
  assert.equal(many.code, 0, many.err + many.out);
  assert.match(many.out, /metadata: every invariant held\n\s+20 {2}schedules\n/);
  const one = await run("simulate", "metadata", "--seed", "3");
  assert.equal(one.code, 0, one.err);
  assert.match(one.out, /^\s+0\.\d{3} n\d/);
  assert.match(one.out, /seed 3: every invariant held/);
  assert.equal((await run("simulate", "--seeds", "0")).code, 64);
});

emptyFolder.test("simulate plays Ceph's monitors, whose new members get a key and a map from others", async ({ run, write }) => {
  await write("quorate.yaml", unreachable.replace("plugin: etcd", "plugin: ceph-mon"));
  const many = await run("simulate", "--seeds", "10");
  assert.equal(many.code, 0, many.err + many.out);
  assert.match(many.out, /metadata: every invariant held\n\s+10 {2}schedules\n/);
  assert.match(many.out, /\d+ {2}changes/);
});

emptyFolder.test("simulate passes with a spare and with issued certificates, and says what it leaves out", async ({ run, write }) => {
  const withKeys = (keys: string) =>
    write("quorate.yaml", unreachable.replace("policy: { stabilize: 100ms }", keys));
  await withKeys("spares: [n4]");
  const spare = await run("simulate", "--seeds", "12");
  assert.deepEqual([spare.code, spare.err], [0, ""], spare.out);
  await withKeys(
    "policy: { deadline: 1d }, options: { tls: { ca: /p/ca, cert: /p/crt, key: /p/key, issue: { ca: pki } } }",
  );
  const tls = await run("simulate", "--seeds", "3");
  assert.equal(tls.code, 0, tls.out);
  assert.match(
    tls.out,
    /deadline is simulated as 30m, not 1d\n.*not simulated: the issuing of certificates\n/,
  );
});
