/** Compares the reader of units with systemd itself. */
import assert from "node:assert/strict";
import { shellFor } from "../../src/node/shell.ts";
import { parseMemberStart } from "../../src/playbook/checks/start.ts";
import { quote } from "../../src/playbook/dsl/render.ts";
import { ENVIRONMENT_SAMPLES } from "../local/supervisors/environment_samples.ts";
import { TheirEtcd } from "./adopt_etcd.ts";
import { furtherTest } from "./scope.ts";

const UNIT = String.raw`[Unit]
StartLimitIntervalSec=0
[Service]
Type=exec
Environment=C=600 "D=two \"words\" $x" E=a;b
EnvironmentFile=/srv/*.env
ExecStart=/bin/sleep $C`;
/** Whether B is set depends on the version of systemd. */
const CONTINUED_COMMENT = { form: "a continued comment", text: "# old \\\nB=1\nA=2", value: "2" };
const PREDICTED = "start_read app sleep && start_variables && echo -- && start_words";
const REAL = `systemctl restart app && quorate_process_start "$(sv_value app MainPID)" '[A-E]'`;

furtherTest(
  "start_read predicts the variables and the command that systemd gives to a process",
  async (test) => {
    await using site = await TheirEtcd.up("start-reader", "3.5", () => "", undefined, { hosts: 1 });
    const run = (call: string): Promise<string> => site.lab.must("n1", shellFor(call, "") + call);
    await run(`printf '%s\\n' ${quote(UNIT)} >/etc/systemd/system/app.service; systemctl daemon-reload`);
    for (const { form, text, value } of [...ENVIRONMENT_SAMPLES, CONTINUED_COMMENT]) {
      await test.step(form, async () => {
        await run(`printf %s ${quote(text)} >/srv/app.env`);
        const real = parseMemberStart(await run(REAL));
        assert.equal(real.variables.A, value);
        assert.deepEqual(parseMemberStart(await run(PREDICTED)), real);
      });
    }
  },
);
