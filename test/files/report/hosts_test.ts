import assert from "node:assert/strict";
import type { Trouble } from "../../../src/model/io/fleet.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { type HostLook, hostsDocument } from "../../../src/report/hosts_json.ts";
import { hostsText } from "../../../src/report/hosts_text.ts";
import { jsonText } from "../../../src/report/json.ts";
import { ink, plainText } from "../../../src/report/lines.ts";
import { golden } from "./golden.ts";
import { facts, host } from "../../unit/report/samples.ts";

const look = (name: string, change: Partial<NodeFacts> = {}, desired = true): HostLook => ({
  node: host(name),
  glimpses: [{ facts: facts(name, change), desired }],
});
const silent = (name: string, trouble: Trouble): HostLook => look(name, { reached: false, trouble });
const only = (one: HostLook) => hostsDocument([one]).hosts[0];
const full = { freeBytes: 4096, totalBytes: 2 ** 40, readOnly: false };

/** A first setup, in which the hosts show typical setup mistakes. */
const evening: readonly HostLook[] = [
  look("n1"),
  silent("n2", {
    code: "authRefused",
    detail: "10.0.0.12 (10.0.0.12:22) refuses the login of ops: All configured authentication methods failed",
    unblock: "add one of the keys to the authorized_keys of ops there, or name another in ssh.identityFiles",
  }),
  look("n3", { notRoot: true, missing: ["flock"] }),
  silent("n4", {
    code: "hostKeyUnknown",
    detail: "10.0.0.14 (10.0.0.14) shows the ssh-ed25519 key SHA256:abc, which is not in ~/.ssh/known_hosts",
    unblock: "compare it; if they are equal: echo '10.0.0.14 ssh-ed25519 AAAA' >> ~/.ssh/known_hosts",
  }),
  look("n5", { notices: [{ code: "clock", text: "its clock is 70.2 s ahead" }] }),
];

Deno.test("the text of `hosts` matches its golden file", () =>
  golden("hosts/hosts.txt", ink(hostsText(hostsDocument(evening)), false)));
Deno.test("the JSON of `hosts` matches its golden file", () =>
  golden("hosts/hosts.json", jsonText(hostsDocument(evening))));

Deno.test("quiet output of `hosts` lists only the hosts that cannot be managed", () => {
  assert.deepEqual(hostsText(hostsDocument([look("n1")]), true), []);
  const said = hostsText(hostsDocument(evening), true).map(plainText);
  const names = said.filter((line) => /^n\d/.test(line)).map((line) => line.slice(0, 2));
  assert.deepEqual(names, ["n4", "n2", "n3"]);
});

Deno.test("`hosts` reports a shared problem once, such as a jump host's key", () => {
  const trouble: Trouble = { code: "hostKeyUnknown", detail: "bastion shows a key", unblock: "compare it" };
  const lines = hostsText(hostsDocument([silent("n1", trouble), silent("n2", trouble)])).map(plainText);
  assert.equal(lines.filter((line) => line.includes("bastion shows a key")).length, 1);
  assert.ok(lines.includes("n1 (10.0.0.11), n2 (10.0.0.12): unknown host key"));
});

Deno.test("if no host answers, `hosts` first suspects the management node's network", () => {
  const trouble: Trouble = { code: "unreachable", detail: "no route", unblock: "see that it is up" };
  const said = (...hosts: readonly HostLook[]) => hostsText(hostsDocument(hosts)).map(plainText).join("\n");
  assert.match(said(silent("n1", trouble), silent("n2", trouble)), /network of this machine/);
  assert.doesNotMatch(said(silent("n1", trouble), look("n2")), /network of this machine/);
});

Deno.test("`hosts` reports everything that a host lacks at once", () => {
  const codes = (change: Partial<NodeFacts>) => only(look("n1", change))?.troubles.map(({ code }) => code);
  const all = codes({ notRoot: true, missing: ["flock"], disk: full });
  assert.deepEqual(all, ["notRoot", "lacksPrograms", "diskFull"]);
  const readOnly = codes({ missing: ["flock"], disk: { ...full, readOnly: true } });
  assert.deepEqual(readOnly, ["lacksPrograms", "diskReadOnly"]);
});

Deno.test("`hosts` gives only a notice for a clock offset, a filling disk, or a member's full disk", () => {
  const clock = { code: "clock", text: "its clock is 70.2 s ahead" } as const;
  const quota = { code: "disk", text: "the database has reached 90 % of its quota" } as const;
  const low = only(look("n1", { notices: [clock, quota], disk: { ...full, freeBytes: 2 ** 29 } }));
  assert.deepEqual([low?.manageable, low?.notices.map(({ code }) => code)], [true, ["clock", "disk"]]);
  const used = only(look("n1", { process: "yes", disk: full }));
  assert.deepEqual([used?.manageable, used?.notices.length], [true, 1]);
});

Deno.test("`hosts` judges a member by its own services, and a spare by the service that fits it best", () => {
  const glimpse = (missing: string[], desired: boolean) => ({ facts: facts("n1", { missing }), desired });
  const manageable = (...glimpses: HostLook["glimpses"]) => only({ node: host("n1"), glimpses })?.manageable;
  assert.equal(manageable(glimpse(["etcdctl"], false), glimpse([], true)), true);
  assert.equal(manageable(glimpse(["etcdctl"], true), glimpse([], true)), false);
  assert.equal(manageable(glimpse(["etcdctl"], false), glimpse([], false)), true);
  assert.equal(manageable(glimpse(["etcdctl"], false), glimpse(["java"], false)), false);
});
