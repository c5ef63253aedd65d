/** Tests the shell function that adds a joined monitor to `disallowed_leaders`. */
import assert from "node:assert/strict";
import { Host } from "../../unit/node/host.ts";
import { run } from "./host.ts";

/** A monitor in the quorum of election 8, whose map gets a new epoch with each `mon` command. */
const MONITOR = `ceph_socket() {
  printf '"state": "peon",\\n"election_epoch": 8,\\n"monmap": {\\n"epoch": %s,\\n' "$(wc -l <asked)"
  printf '"disallowed_leaders: ": "%s",\\n' "$listed"
}
ceph_ask() { shift 3; [ "$1" = log ] || echo "$*" >>asked; }`;

async function disallow(listed: string, leaders: string, election: number) {
  await using host = new Host();
  host.write("asked", "");
  const { code, out } = await run(
    host,
    `${MONITOR}\nlisted=${listed}\nceph_disallow n3 '' ${leaders} ${election}`,
  );
  return { code, warns: out.startsWith("warning: n3 may lead"), asked: host.read("asked") };
}

Deno.test("a monitor is disallowed if another one in the same quorum may lead", async () => {
  const asked = "mon add disallowed_leader n3\n";
  assert.deepEqual(await disallow("n2,n30", "n1,n3", 8), { code: 0, warns: false, asked });
});

Deno.test("the only healthy monitor that may lead is not disallowed, and a warning says so", async () => {
  for (const leaders of ["n3", "''"]) {
    assert.deepEqual(await disallow("n2", leaders, 8), { code: 0, warns: true, asked: "" });
  }
});

Deno.test("no monitor is disallowed after an election that the manager has not seen, or twice", async () => {
  assert.deepEqual(await disallow("n2", "n1,n3", 6), { code: 1, warns: false, asked: "" });
  assert.deepEqual(await disallow("n2,n3", "n1", 8), { code: 0, warns: false, asked: "" });
});
