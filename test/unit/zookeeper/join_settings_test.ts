/** A setting that would keep a server out, or let a minority lead, is refused by its name. */
import assert from "node:assert/strict";
import type { Change } from "../../../src/model/runs/change.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import type { Settings } from "../../../src/model/settings/settings.ts";
import { add, detail, memberOf, node, remove, seenOf, setting, unwell, why } from "./lists.ts";

const SASL = {
  "quorum.auth.enableSasl": "true",
  "quorum.auth.learnerRequireSasl": "true",
  "quorum.auth.serverRequireSasl": "true",
};

const ensembleWith = (settings: Settings, ids = [1, 2, 3]): Observation =>
  ids.reduce((seen, id) => setting(seen, `n${id}`, { dataDir: "/data", ...settings }), seenOf(ids));

const refusedSetting = (change: Change, seen: Observation): string | undefined =>
  / setting=(\S+)/.exec(why(change, seen) ?? "")?.[1];

const repair = (seen: Observation, kind: "repairWiped" | "repairCrashed"): Change => ({
  case: kind,
  member: memberOf(seen, 3),
  node: node("n3"),
});

Deno.test("a server neither joins a static ensemble nor is repaired with dynamicConfigFile", () => {
  const leftover = { dynamicConfigFile: "/etc/zoo.cfg.dynamic" };
  assert.equal(refusedSetting(add("n4"), setting(seenOf([1, 2, 3]), "n4", leftover)), "dynamicConfigFile");
  const wiped = setting(unwell(seenOf([1, 2, 3]), "3"), "n3", leftover);
  assert.equal(refusedSetting(repair(wiped, "repairWiped"), wiped), "dynamicConfigFile");
});

for (const [key, settings] of [["sslQuorum", { sslQuorum: "true" }], ["quorum.auth.*", SASL]] as const) {
  Deno.test(`a server joins only if it gets ${key} as the others have it`, () => {
    const seen = setting(ensembleWith(settings), "n4", {});
    assert.equal(refusedSetting(add("n4"), seen), key);
    assert.equal(why(add("n4"), setting(seen, "n4", settings)), undefined);
  });
}

Deno.test("no new host joins servers with a Kerberos principal for each host, but a member is repaired", () => {
  const principal = "quorum.auth.kerberos.servicePrincipal";
  const seen = ensembleWith({ ...SASL, [principal]: "zookeeper/_HOST" });
  assert.equal(refusedSetting(add("n4"), seen), principal);
  const wiped = unwell(seen, "3");
  assert.equal(why(repair(wiped, "repairWiped"), wiped), undefined);
});

Deno.test("oraclePath forbids only a change that involves a list of two voters", () => {
  const oracle = { oraclePath: "/oracle" };
  const three = ensembleWith(oracle);
  assert.equal(refusedSetting(add("n3"), ensembleWith(oracle, [1, 2])), "oraclePath");
  assert.equal(refusedSetting(remove(three, 3), three), "oraclePath");
  assert.equal(why(add("n4"), three), undefined);
});

Deno.test("a member whose list has only itself is not started on its data, but may be rebuilt", () => {
  const seen = detail(unwell(seenOf([1, 2, 3]), "3"), "n3", { listsOne: true });
  assert.equal(refusedSetting(repair(seen, "repairCrashed"), seen), "server.N");
  assert.equal(why(repair(seen, "repairWiped"), seen), undefined);
});
