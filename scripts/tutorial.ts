/**
 * `deno task tutorial` starts the hosts of docs/tutorial.md, and opens a shell on their management node.
 *
 * @module
 */
import { labUp } from "../test/hosts/mod.ts";
import { operatorShell } from "../test/hosts/operator_shell.ts";
import { warm } from "./warm.ts";

try {
  await warm();
  await using lab = await labUp({ name: "tutorial", hosts: 4, etcd: "3.5" });
  const { bash } = await operatorShell(lab);
  console.log("The hosts n1 to n4 are up. Follow docs/tutorial.md in this shell. `exit` deletes the hosts.");
  await lab.attached(["env", "PS1=tutorial# ", ...bash], "inherit");
} catch (error) {
  console.error(`tutorial: ${error instanceof Error ? error.message : error}`);
  Deno.exit(1);
}
