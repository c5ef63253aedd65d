/** Tests the first output of the read-only commands while one real host is silent. */
import assert from "node:assert/strict";
import { Site } from "./kit.ts";
import { runTool, THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

furtherTest("the quorum's state is printed before a silent host has timed out", async () => {
  await using site = await Site.up("silent-host", { hosts: 3 });
  const { lab } = site;
  const config = await site.formed(THREE);
  const home = `${lab.dir}/home`;
  await lab.kill("n3");
  await site.leader(["n1", "n2"]);

  for (const line of ["status", "audit", "explain n3"]) {
    const [command = "", ...args] = line.split(" ");
    const { out, err } = await site.quorate(config, command, ...args);
    assert.match(
      err,
      /^metadata: quorum held; healthy: n1.*, n2.*; still checking: n3$/m,
      `${line}: ${out}${err}`,
    );
    assert.doesNotMatch(out, /still checking/);
  }
  const json = await site.exits(config, 3, "status --check -o json");
  assert.deepEqual([json.err, JSON.parse(json.out).services[0].quorum], ["", "held"]);

  await Deno.mkdir(`${home}/.ssh`, { recursive: true, mode: 0o700 });
  for (const file of ["id_ed25519", "known_hosts"]) {
    await Deno.copyFile(`${lab.dir}/${file}`, `${home}/.ssh/${file}`);
  }
  const { err } = await runTool(lab, ["audit", "--from", site.address("n1")], home);
  assert.match(err, /quorum held; healthy: .*; still checking: /);
});
