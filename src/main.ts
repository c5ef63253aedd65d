/**
 * The executable. What is asked most often and needs least, the version, is answered before anything is imported.
 *
 * @module
 */
import type {} from "./cli/strict_refusals.ts";
import { versionText } from "./cli/version.ts";

/**
 * Commands that write files, or connect: an agent's socket is written to, as Deno sees it. Without one of these words
 * on its line no command can write, whatever it imports.
 */
const WRITING = [
  "accept-rollback",
  "alert",
  "apply",
  "audit",
  "backup",
  "bootstrap",
  "ca",
  "certs",
  "defrag",
  "drill",
  "edit",
  "endpoints",
  "failback",
  "forget",
  "hosts",
  "init",
  "inventory",
  "maintain",
  "move-leader",
  "plan",
  "reboot",
  "rebuild",
  "recover",
  "restart",
  "restore",
  "schedule",
  "snapshots",
  "status",
  "types",
  "wait",
  "watch",
];
/** `explain` connects only for a node. For a case it runs the config's playbook, which has no reason to write. */
const explainsNode = Deno.args.includes("explain") &&
  !Deno.args.some((await import("./model/runs/change.ts")).isCase);
const checksOnHosts = Deno.args.includes("check") && Deno.args.some((word) => /^--on(=|$)/.test(word));
if (!explainsNode && !checksOnHosts && !Deno.args.some((word) => WRITING.includes(word))) {
  Deno.permissions.revokeSync({ name: "write" });
}

if (Deno.args[0] === "--version") console.log(versionText());
else {
  const { main } = await import("./cli/main.ts");
  Deno.exit(await main(Deno.args));
}
