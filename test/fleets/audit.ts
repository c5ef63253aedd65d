/**
 * The stage before adoption: `audit --from` finds the traps of a set-up, and leaves every file of its hosts as it was.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Lab } from "../hosts/mod.ts";
import { exists } from "../hosts/place.ts";
import { sh } from "../hosts/process.ts";
import type { Audit } from "../../src/model/problems/audit.ts";
import { type Theirs, THREE } from "../lab/adopt_kit.ts";

/** Matches the files that a login, systemd or a container runtime writes. */
const OF_THE_SYSTEM =
  /^\/(var\/log|var\/lib\/(containers|systemd)|run\/(log|systemd\/(?!system\/)[^/]+|user|utmp|motd\.dynamic|containers|libpod|lock))\b/;

const LIST = `\\( -type d -printf '%p/ %m %U\\n' -o -printf '%p %m %U %s %T@\\n' \\)`;

/** Every file that differs from the image of the host, and every file in memory. */
async function filesOn(lab: Lab, host: string): Promise<readonly string[]> {
  const [, changes = ""] = /upperdir=([^,]+)/.exec(await lab.must(host, "findmnt -n -o OPTIONS /")) ?? [];
  const onDisk = await sh(`cd "$1"; find . -ignore_readdir_race ${LIST} | cut -c 2-`, [changes]);
  const inMemory = await lab.must(host, `find /run /tmp /dev/shm -xdev -ignore_readdir_race ${LIST}`);
  assert.match(onDisk, /^\/etc\/ /m);
  return `${onDisk}\n${inMemory}`.split("\n").filter((line) => !OF_THE_SYSTEM.test(line)).map((line) =>
    `${host}:${line}`
  );
}

/**
 * Runs the audit, checks that it changed no files, and returns the names of the traps found. `busy` matches
 * the files that the service itself writes, and `more` has additional arguments.
 */
export async function auditUntouched(
  site: Theirs,
  busy: RegExp,
  more: readonly string[] = [],
): Promise<readonly string[]> {
  const { lab } = site;
  const files = async () =>
    new Set(
      (await Promise.all(THREE.map((host) => filesOn(lab, host)))).flat().filter((line) => !busy.test(line)),
    );
  const [before, traces] = [await files(), await site.traces(THREE)];
  const { code, out, err } = await site.quorate("audit", "--from", "n1", "-o", "json", ...more);
  assert.ok(code === 2 || code === 3, `exit code ${code}: ${err}${out}`);
  const after = await files();
  assert.deepEqual({ new: [...after.difference(before)], gone: [...before.difference(after)] }, {
    new: [],
    gone: [],
  });
  assert.equal(await site.traces(THREE), traces);
  assert.ok(!exists(`${lab.dir}/state`), "no state directory is created");

  const [{ rows, complete }]: [Audit] = JSON.parse(out).services;
  assert.ok(complete, out);
  const traps = [...new Set(rows.flatMap(({ findings }) => findings.flatMap(({ trap }) => trap ?? [])))]
    .sort();
  assert.equal(code, traps.length > 0 ? 3 : 2);
  return traps;
}
