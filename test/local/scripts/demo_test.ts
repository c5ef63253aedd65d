import assert from "node:assert/strict";

const demo = (...args: string[]) =>
  new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", "--no-check", "scripts/demo.ts", ...args],
    cwd: new URL("../../..", import.meta.url),
    stdin: "null",
  }).output().then(({ code, stdout, stderr }) => ({
    code,
    out: new TextDecoder().decode(stdout),
    err: new TextDecoder().decode(stderr),
  }));

for (const service of ["etcd", "zookeeper", "ceph-mon"]) {
  Deno.test(`the demo of ${service} on simulated hosts plays all acts, says what it is, and loses no write`, async () => {
    const { code, out, err } = await demo("--simulated", "--service", service);
    assert.equal(code, 0, err);
    assert.match(out, /^SIMULATED HOSTS: /);
    const page = /status page .*: (\S+\.html)\n$/.exec(out)?.[1] ?? assert.fail(out.slice(-300));
    const html = await Deno.readTextFile(page).finally(() => Deno.remove(page));
    assert.match(html, /3 of 3 voters healthy[^]*n6/);
    const changes = [
      "bootstrap n1,n2,n3",
      "add n5",
      "restart unhealthy member n1",
      service === "etcd" ? "rejoin n2 after data loss" : "add n2",
      "replace n3→n6",
      "remove n5",
    ];
    for (const one of changes) assert.match(out, new RegExp(`^ +[-+~/]+ ${one}$`, "m"), one);
    assert.doesNotMatch(out, /repairCrashed|repairWiped|margin \d/);
    assert.equal(out.match(/converged after/g)?.length, 6);
    const [, acknowledged] = /^The client: (\d+) writes acknowledged, .*, 0 lost; /m.exec(out) ?? [];
    assert.ok(Number(acknowledged) > 100, out.slice(-300));
  });
}

Deno.test("the demo rejects unknown arguments by name", async () => {
  const { code, out, err } = await demo("--simulate");
  assert.deepEqual([code, out], [64, ""]);
  assert.match(err, /unknown flag --simulate/);
  assert.match((await demo("--etcd", "4")).err, /unknown etcd version 4; use 3\.4/);
});
