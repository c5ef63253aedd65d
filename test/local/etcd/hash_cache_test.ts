/** etcd answers no request during a hash, so the leader is asked for one only if its database can be read quickly. */
import assert from "node:assert/strict";
import comparison from "../../../plugins/etcd/check/comparison.sh" with { type: "text" };

/** `statuses`: the exit status of the first, second and third read. */
const disks = [
  { condition: "is cached", statuses: "0", calls: "read hash" },
  { condition: "is cached after a slow read", statuses: "124 0 0", calls: "read read read hash" },
  { condition: "does not fit into the cache", statuses: "124 0 124", calls: "read read read" },
  { condition: "is slow on a follower", statuses: "124 124", calls: "read read hash", role: "follower" },
  { condition: "cannot be opened", statuses: "1", calls: "read hash" },
];

for (const { condition, statuses, calls, role = "leader" } of disks) {
  Deno.test(`etcd_compare makes the calls "${calls}" for a database that ${condition}`, async () => {
    const cwd = await Deno.makeTempDir();
    const script = `${comparison}
      tell() { :; }
      ask() { asked=0; printf 'status\\nread\\n' >"$1.out"; [ "$1" != hash ] || echo hash; }
      quorate_exec_timeout() { echo read; read -r status; exit "$status"; }
      printf '%s\\n' ${statuses} | etcd_compare http://n1:2379 1 100 db ${role}`;
    const { stdout } = await new Deno.Command("sh", { args: ["-c", script], cwd }).output();
    await Deno.remove(cwd, { recursive: true });
    assert.equal(new TextDecoder().decode(stdout).trim().replaceAll("\n", " "), calls);
  });
}
