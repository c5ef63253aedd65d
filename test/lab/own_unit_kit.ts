/**
 * An operator who follows what `init` prints for a member without a unit of its own.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Lab } from "../hosts/mod.ts";

/** `release`: shell text for step 2, which removes the member from whatever starts it now. */
export async function switchToPrintedUnit(
  lab: Lab,
  host: string,
  printed: string,
  release = ":",
): Promise<void> {
  const pattern =
    `The unit for ${host}, (\\S+):\\n([^]*?)Step 1 on ${host}:\\n(.*)\\nStep 3 on ${host}:\\n(.*)`;
  const [, path, unit, first, third] = new RegExp(pattern).exec(printed.replaceAll(/^ +/gm, "")) ??
    assert.fail(printed);
  await lab.must(host, `cat >${path} <<'END'\n${unit}END\n${first}`);
  await lab.must(host, `${release}\n${third}`, { timeoutMs: 120_000 });
}

/** Runs a script in a login over SSH. The lab's sshd has no PAM, so its processes stay in ssh.service. */
export async function overSsh(lab: Lab, host: string, script: string): Promise<string> {
  const login = [
    "-F",
    "/dev/null",
    "-i",
    `${lab.dir}/id_ed25519`,
    "-o",
    `UserKnownHostsFile=${lab.dir}/known_hosts`,
  ];
  const { code, stdout, stderr } = await lab.exec(["ssh", ...login, `root@${host}`, script], {
    timeoutMs: 120_000,
  });
  assert.equal(code, 0, stderr);
  return stdout;
}
