/**
 * Tests turning TLS between servers on and off while they serve. At every moment, each server can reach every
 * other server.
 */
import assert from "node:assert/strict";
import { zookeeperDrift } from "../../../plugins/zookeeper/settings/drift.ts";
import { cutOff, toJoin } from "../../../plugins/zookeeper/settings/quorum_tls.ts";
import type { Change } from "../../../src/model/runs/change.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import { detail, memberOf, node, options, seenOf, setting, why, withNode } from "./lists.ts";

const ON = { sslQuorum: "true", portUnification: "false", "ssl.quorum.keyStore.location": "/etc/zk/own.pem" };
const OFF = { sslQuorum: "false", portUnification: "false" };
const restart = (seen: Observation, id: number, settings: Readonly<Record<string, string>>): Change => ({
  case: "repairConfig",
  member: memberOf(seen, id),
  node: node(`n${id}`),
  settings,
  latchOnly: false,
});

for (const [way, before, after] of [["on", {}, ON], ["off", ON, OFF]] as const) {
  Deno.test(`TLS is turned ${way} in three rounds, in whatever order the servers are restarted`, () => {
    for (const order of [[1, 2, 3], [3, 1, 2], [2, 3, 1]]) {
      const o = { ...options, settings: after };
      let seen = [1, 2, 3].reduce((all, id) => setting(all, `n${id}`, before), seenOf([1, 2, 3]));
      let restarts = 0;
      for (let more = true; more;) {
        more = false;
        for (const id of order) {
          const facts = seen.nodes[`n${id}`];
          assert.ok(facts !== undefined);
          const { settings } = zookeeperDrift(o, facts, seen);
          if (Object.keys(settings).length === 0) continue;
          assert.equal(why(restart(seen, id, settings), seen), undefined);
          // A server that loses its data now must rejoin with settings that let the other servers reach it.
          for (const silent of order.filter((other) => other !== id)) {
            const less = withNode(seen, `n${silent}`, { settings: undefined, details: undefined });
            assert.equal(cutOff(`n${id}`, toJoin(o, `n${id}`, less).settings, seen), undefined);
          }
          seen = setting(seen, `n${id}`, settings);
          restarts++;
          more = true;
        }
      }
      assert.equal(restarts, 9);
      for (const id of order) {
        const there = seen.nodes[`n${id}`]?.settings;
        assert.deepEqual([there?.sslQuorum, there?.portUnification], [after.sslQuorum, "false"]);
      }
    }
  });
}

Deno.test("a server that runs without its zoo.cfg gets one with which the others reach it", () => {
  const drift = (seen: Observation, id: number, settings: Readonly<Record<string, string>>) =>
    zookeeperDrift({ ...options, settings }, seen.nodes[`n${id}`] ?? assert.fail(), seen).settings;
  const lost = (before: Readonly<Record<string, string>>) =>
    detail([2, 3].reduce((all, id) => setting(all, `n${id}`, before), seenOf([1, 2, 3])), "n1", {
      noConfig: true,
    });
  for (const [before, after] of [[ON, ON], [ON, OFF], [{}, ON], [{ ...ON, portUnification: "true" }, OFF]]) {
    const seen = lost(before ?? {});
    const own = drift(seen, 1, after ?? {});
    assert.equal(why(restart(seen, 1, own), seen), undefined);
  }
  // The TLS settings of the server without a zoo.cfg are unknown, so no other server is switched.
  assert.deepEqual(drift(lost(ON), 2, ON), {});
  const seen = lost(ON);
  // n1 is still running, so no repair would restore its zoo.cfg. The restart of n2 is refused.
  assert.equal(why(restart(seen, 2, drift(seen, 2, OFF)), seen), "S22: unsupported what=configLost node=n1");
  const both = detail(seen, "n2", { noConfig: true });
  assert.equal(why(restart(both, 1, drift(both, 1, ON)), both), "S22: unsupported what=configLost node=n2");
  const silent = withNode(seen, "n1", { settings: undefined, details: undefined });
  assert.equal(why(restart(silent, 2, ON), silent), "S24: memberSilent member=1 node=n1");
});

Deno.test("switching quorum TLS in a single round of restarts is refused", () => {
  const three = seenOf([1, 2, 3]);
  assert.equal(
    why(restart(three, 1, { sslQuorum: "true" }), three),
    "S22: unsupported what=tlsAtOnce node=n1",
  );
  assert.equal(why(restart(three, 1, { tickTime: "3000" }), three), undefined);
});

Deno.test("SASL between servers is turned on and off by three applies, and not at once", () => {
  const keys = ["enableSasl", "learnerRequireSasl", "serverRequireSasl"].map((key) => `quorum.auth.${key}`);
  const first = (count: number) => Object.fromEntries(keys.map((key, i) => [key, String(i < count)]));
  let seen = [1, 2, 3].reduce((all, id) => setting(all, `n${id}`, first(0)), seenOf([1, 2, 3]));
  assert.equal(why(restart(seen, 1, first(3)), seen), "S22: unsupported what=saslAtOnce node=n1");
  for (const count of [1, 2, 3, 2, 1, 0]) {
    for (const id of [1, 2, 3]) {
      assert.equal(why(restart(seen, id, first(count)), seen), undefined, `${count} of them on n${id}`);
      seen = setting(seen, `n${id}`, first(count));
    }
    if (count === 1 || count === 3) {
      const atOnce = count === 1 ? 3 : 0;
      assert.match(why(restart(seen, 1, first(atOnce)), seen) ?? "", /saslAtOnce/);
    }
  }
});
