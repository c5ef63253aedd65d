/** `init --from` on an old static quorum of Kafka, on real hosts, only with `--long`. */
import assert from "node:assert/strict";
import { CombinedNodes } from "./kafka_combined_kit.ts";
import { mustExit, runTool, THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

furtherTest("init and status explain a lost disk in a static quorum with metadata.version 3.6", async () => {
  await using site = await CombinedNodes.up("kafka-met", 3, "4.4");
  const { lab, unit, data, properties } = site;
  const home = `${lab.dir}/home`;
  const voters = THREE.map((host, at) => `300${at + 1}@${site.address(host)}:9093`).join();
  await Promise.all(THREE.map(async (host, at) => {
    await site.provision(host, `node.id=300${at + 1}`, `controller.quorum.voters=${voters}`);
    await lab.must(
      host,
      `set -e; mkdir -p ${data}
      printf '%s\\n' [Service] 'ExecStart=/opt/kafka/bin/kafka-server-start.sh ${properties}' SuccessExitStatus=143 \\
        [Install] WantedBy=multi-user.target >/etc/systemd/system/${unit}.service
      kafka-storage.sh format -t staticClusterOfKafka0A -c ${properties} --release-version 3.6; systemctl enable --now ${unit}`,
      { timeoutMs: 180_000 },
    );
  }));
  await site.topic("notes", 2, THREE);
  await lab.must("n3", `systemctl stop ${unit} && find ${data} -mindepth 1 -delete`);
  await site.eventually("n1", "synced notes", "3001 3002");
  await Deno.mkdir(`${home}/.ssh`, { recursive: true, mode: 0o700 });
  for (const file of ["id_ed25519", "known_hosts"]) {
    await Deno.copyFile(`${lab.dir}/${file}`, `${home}/.ssh/${file}`);
  }

  const init = mustExit(await runTool(lab, ["init", "--from", "n1"], home), 3, "init");
  assert.match(init.err, /the first `quorate apply` would be refused/);

  const { out } = await runTool(lab, ["status"], home);
  const advised = /`(\/\S+\/bin\/kafka-features\.sh [^`]+)`/.exec(out)?.[1] ?? assert.fail(out);
  const command = advised.replace("BROKER:PORT", `${site.address("n1")}:9092`);
  assert.match(await lab.must("n1", command), /metadata\.version was upgraded to \d+/);
});
