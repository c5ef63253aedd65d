/** The supervisor contract against a real systemd. */
import { labUp } from "../hosts/mod.ts";
import { Host, service } from "../unit/node/host.ts";
import { supervisorContract } from "../unit/supervisors/contract.ts";
import { furtherTest } from "./scope.ts";

const UNIT =
  "[Service]\nType=exec\nWorkingDirectory=/var/lib/idle\nExecStart=/bin/tail -f /dev/null\n[Install]\nWantedBy=multi-user.target\n";

furtherTest("a real systemd fulfils the supervisor contract", async (test) => {
  await using lab = await labUp({ name: "supervisor", hosts: 1 });
  await using host = new Host();
  await lab.must("n1", "cat >/etc/systemd/system/idle.service && systemctl daemon-reload", { stdin: UNIT });
  await supervisorContract(test, {
    service: service(host, { unit: "idle.service", process: "tail", dataDir: "/var/lib/idle" }),
    sh: async (text) => {
      const { code, stdout, stderr } = await lab.on("n1", "sh", { stdin: text });
      return { code, out: stdout, err: stderr };
    },
  });
});
