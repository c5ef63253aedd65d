/** How a table finds the row of a setting, and compares its values. */
import assert from "node:assert/strict";
import { settingsTable } from "../../../mod.ts";

const table = settingsTable([
  { names: ["log.*"], kind: "harmless", why: "it only affects the log" },
  { names: ["log.dir"], kind: "own", why: "it is a path", traits: ["path"] },
  { names: ["tick"], kind: "equal", default: "2000", type: "integer", why: "timeouts are counted in ticks" },
  { names: ["sync"], kind: "equal", default: "true", type: "boolean", why: "writes would be lost" },
  { names: ["urls"], kind: "own", type: "set", why: "they are addresses" },
  { names: ["order"], kind: "harmless", type: "list", why: "it is a preference" },
  { names: ["mode"], kind: "harmless", type: (text) => text.replace("yes", "on"), why: "it is a switch" },
]);

Deno.test("rowOf() prefers an exact name to an earlier pattern", () => {
  assert.equal(table.rowOf("log.dir")?.kind, "own");
  assert.equal(table.rowOf("log.level")?.kind, "harmless");
  assert.ok(table.hasTrait("log.dir", "path"));
  assert.ok(!table.hasTrait("log.level", "path"));
});

Deno.test("rowOf() reads the dot of a pattern as text, and finds no row for an unknown name", () => {
  assert.equal(table.rowOf("login"), undefined);
  assert.equal(table.rowOf("constructor"), undefined);
});

const comparisons = [
  { name: "tick", one: "001", other: "1", isSame: true },
  { name: "tick", one: "2000", other: undefined, isSame: true },
  { name: "tick", one: "9007199254740993", other: "9007199254740992", isSame: false },
  { name: "tick", one: "2s", other: "2", isSame: false },
  { name: "sync", one: "TRUE", other: "", isSame: true },
  { name: "sync", one: "false", other: undefined, isSame: false },
  { name: "urls", one: "http://a,http://b", other: "http://b, http://a", isSame: true },
  { name: "urls", one: "http://a,http://b", other: "http://a", isSame: false },
  { name: "order", one: "a,b", other: "b,a", isSame: false },
  { name: "mode", one: "yes", other: "on", isSame: true },
  { name: "unknown", one: "01", other: "1", isSame: false },
];

for (const { name, one, other, isSame } of comparisons) {
  Deno.test(`isSame() is ${isSame} for ${name} with "${one}" and "${other}"`, () => {
    assert.equal(table.isSame(name, one, other), isSame);
  });
}
