/** The reports on real hosts: how many commands they send, and what they say after runs that have failed. */
import assert from "node:assert/strict";
import { Site } from "./kit.ts";
import { editConfig, THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

const PLAYBOOK = `import { management, nothing, run, sh, step, withHooks } from "quorate";
import { etcdPlaybook } from "quorate/plugins/etcd";
const gate = run(sh\`echo ticket-is-not-approved >&2; exit 1\`);
export default withHooks(etcdPlaybook, {
  beforeLeave: () => [step("gate", gate, { on: management, effect: nothing, idempotent: true })],
});
`;

furtherTest("the reports send few commands, and show why the last runs have failed", async (test) => {
  await using site = await Site.up("examination", { hosts: 3 });
  const { lab } = site;
  const config = await site.formed(THREE);
  const screen = async (line: string): Promise<string> => {
    const [command = "", ...args] = line.split(" ");
    return (await site.quorate(config, command, ...args)).out.replaceAll(/\s+/g, " ");
  };

  await test.step("status and audit send the node check, and one command with all probes", async () => {
    for (const command of ["status", "audit"]) {
      // sshd runs this file for each command. A busy machine may justify a further measurement of the rates.
      await lab.must("n1", "echo 'echo >>/run/commands' >/etc/ssh/sshrc; : >/run/commands");
      assert.match(await screen(command), /serving, with 3 of 3 voters healthy/);
      const count = Number(await lab.must("n1", "rm /etc/ssh/sshrc; wc -l </run/commands"));
      assert.ok(count === 2 || count === 3, `${command} has sent ${count} commands`);
    }
  });

  await test.step("every report shows the failure until the playbook is edited", async () => {
    const playbook = `${lab.dir}/playbook.ts`;
    await Deno.writeTextFile(playbook, PLAYBOOK);
    editConfig(config, (service) => Object.assign(service, { members: ["n1", "n2"], playbook }));
    for (let runs = 0; runs < 3; runs++) await site.exits(config, 1, "apply --allow remove");
    for (const command of ["status", "plan", "audit", "explain n3"]) {
      assert.match(
        await screen(command),
        /Problem The last run could not remove n3: .*ticket-is-not-approved.* 3 runs have failed .* Next Fix that error/,
      );
    }
    await site.exits(config, 3, "status --check");
    await Deno.writeTextFile(playbook, PLAYBOOK.replace("exit 1", "exit 0"));
    assert.doesNotMatch(await screen("status"), /ticket-is-not-approved|have failed/);
  });
});
