import assert from "node:assert/strict";
import {
  type EffectiveSettings,
  settingChanges,
  settingChangeText,
} from "../../../src/model/settings/settings.ts";
import { unplannedDifferences, widerThanPeers } from "../../../src/rules/reports/changed_settings.ts";

const before: EffectiveSettings = {
  values: { listen: "http://10.0.0.3:2379", quota: "8" },
  sockets: ["10.0.0.3:2379"],
  advertised: ["http://10.0.0.3:2379"],
};
const widened = { ...before, values: { listen: "http://0.0.0.0:2379", quota: "8" }, sockets: ["*:2379"] };

Deno.test("a member that returns as it was has no differences", () => {
  assert.deepEqual(unplannedDifferences(before, { ...before }, []), []);
});

Deno.test("sockets, advertised addresses and settings that differ are each reported", () => {
  const after = {
    values: { listen: "http://0.0.0.0:2379" },
    sockets: ["*:2379"],
    advertised: ["http://n3:2379"],
  };
  assert.deepEqual(unplannedDifferences(before, after, []), [
    "it listens on *:2379 instead of 10.0.0.3:2379",
    "it advertises http://n3:2379 instead of http://10.0.0.3:2379",
    "listen: http://10.0.0.3:2379 → http://0.0.0.0:2379",
    "quota: 8 → (not set)",
  ]);
});

Deno.test("what the plan showed is not reported, nor are the sockets that follow from it", () => {
  const shown = [{ key: "listen", from: "http://10.0.0.3:2379", to: "http://0.0.0.0:2379" }];
  assert.deepEqual(unplannedDifferences(before, widened, shown), []);
  assert.equal(unplannedDifferences(before, widened, [{ key: "quota", from: "8", to: "9" }]).length, 2);
});

Deno.test("a plan that shows a lost setting as not set has not shown its change", () => {
  assert.deepEqual(unplannedDifferences(before, widened, [{ key: "listen", to: "http://0.0.0.0:2379" }]), [
    "it listens on *:2379 instead of 10.0.0.3:2379",
    "listen: http://10.0.0.3:2379 → http://0.0.0.0:2379",
  ]);
});

Deno.test("settings that could not be read are not reported as lost", () => {
  const { values: _, ...unread } = before;
  assert.deepEqual(unplannedDifferences(before, unread, []), []);
});

Deno.test("no change of a setting has the value of a secret", () => {
  const secrets = {
    "ssl.keyStore.password": "hunter2",
    "sasl.jaas.config": "Module required user_a=hunter2",
    "ssl.keystore.key": "hunter2",
    ETCD_AUTH_TOKEN: "hunter2",
    endpoint: "https://me:hunter2@example.org",
    flags: "-Dx.password=hunter2",
  };
  const keys = Object.keys(secrets);
  for (const changes of [settingChanges({}, secrets, keys), settingChanges(secrets, {}, keys)]) {
    assert.deepEqual(changes, keys.map((key) => ({ key, secret: true })));
    assert.equal(changes.map(settingChangeText)[0], "ssl.keyStore.password: (secret)");
  }
});

Deno.test("a new member is reported if it opens a port on all addresses, and no peer does", () => {
  assert.deepEqual(widerThanPeers(widened, [before, before]), [
    "it listens on *:2379, and no other member does",
  ]);
  assert.deepEqual(widerThanPeers(widened, [before, widened]), []);
  assert.deepEqual(widerThanPeers(widened, [{ ...before, sockets: ["*:2479"] }]), []);
  assert.deepEqual(widerThanPeers(before, [widened]), []);
});
