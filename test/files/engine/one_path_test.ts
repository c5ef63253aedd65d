/** Only the step runner sends commands that change a node. */
import assert from "node:assert/strict";
import { codeOf, files } from "../imports.ts";

/** The files outside the runner that send a command, and why none of these commands affects a member. */
const HARMLESS: Record<string, string> = {
  "src/authoring/conformance/effects.ts": "passes the commands of the runner on, and checks their effects",
  "src/authoring/on_hosts/partial_fleet.ts": "passes the scripts of others on",
  "src/features/adopt/connections.ts": "passes the scripts of others on",
  "src/features/adopt/probe.ts": "reads how a service was set up",
  "src/features/audit/tool_cache.ts": "deletes the copies of tools that its own checks have made",
  "src/features/backup/copy_over_ssh.ts": "stores copies on a host that is not a member",
  "src/features/certs/peer_addresses.ts": "resolves the name of a node",
  "src/cli/first_answers.ts": "passes on the scripts of a search, and notices a slow host",
  "src/engine/locks/node_locks.ts": "holds the lock files in /run",
  "src/features/maintenance/automatic_stops.ts": "reads the settings of update jobs",
  "src/features/maintenance/host.ts": "reads the boot id, and whether an update needs a reboot",
  "src/manager/secrets/delivery.ts": "passes the scripts of others on, with their secrets",
  "src/manager/data_size.ts": "reads the size of the data",
  "src/manager/former_hosts/fleet.ts":
    "reads the machine id and the latch, and passes the scripts of others on",
  "src/manager/pause_copies.ts": "writes the mark of a pause, which must work without a lock or a quorum",
  "src/manager/return_notes.ts": "writes a note in /run that only delays a replacement",
  "src/features/backup/snapshot_on_node.ts": "reads the checksum of a file that it has downloaded",
  "src/manager/watch/exit_trigger.ts": "waits for the exit of a process",
  "src/manager/watch/pulse_trigger.ts": "reads the counters of a process",
};

/** The runner itself, the node checks, and the implementations of a fleet. */
const isExempt = (file: string) =>
  /^src\/(engine\/(steps|view|probes)|ssh|sim|authoring\/testing)\//.test(file);

Deno.test("outside the step runner, only the listed files send commands to a node", () => {
  const sends =
    /(fleet|session)\??\s*\.(run|lock|upload|converse)\b|\{[^{}]*\b(run|lock|upload|converse)\b[^{}]*\} = [\w.]*(fleet|session)\b/i;
  const found = files.filter((file) => !isExempt(file) && sends.test(codeOf(file)));
  assert.deepEqual(found.toSorted(), Object.keys(HARMLESS).sort());
});

Deno.test("the node checks use no session, so they cannot act under a lock", () => {
  const checks = files.filter((file) => /^src\/engine\/(view|probes)\//.test(file));
  assert.ok(checks.length > 5);
  assert.deepEqual(checks.filter((file) => /\bsession\b|fleet\.(lock|upload)/i.test(codeOf(file))), []);
});
