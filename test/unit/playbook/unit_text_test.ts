import assert from "node:assert/strict";
import { unitCommand, unitFilePath, unitWord } from "../../../src/playbook/formats/unit_text.ts";

Deno.test("ordinary commands and paths go into a unit as they are", () => {
  const words = ["/usr/bin/java", "-XX:+Exit", "-Da=b,c", "-cp", "/opt/zk_1/lib/*:/etc/zk@a"];
  assert.equal(unitCommand(words), words.join(" "));
  assert.equal(unitFilePath("/etc/default/my etcd"), "/etc/default/my etcd");
});

Deno.test("specifiers, variables, quotes, separators and patterns are escaped", () => {
  assert.equal(unitWord('/a %n "b" \\'), '"/a %%n \\"b\\" \\\\"');
  assert.equal(unitCommand(["/$a b/%h", "$HOME", ";", "it's"]), `"/$a b/%%h" "$$HOME" ";" "it's"`);
  assert.equal(unitFilePath("/etcd-%n[1]*?\\ "), "/etcd-%%n[[]1][*][?][\\\\][ ]");
});
