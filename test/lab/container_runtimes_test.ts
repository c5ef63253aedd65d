/**
 * Tests what differs between container runtimes, with Docker on n1 and n2 and ctr on n3. `test/fleets/podman`
 * has the full lifecycle test.
 */
import assert from "node:assert/strict";
import { installContainers } from "../hosts/containers.ts";
import { until } from "../hosts/mod.ts";
import { TheirEtcd } from "./adopt_etcd.ts";
import { furtherTest } from "./scope.ts";

furtherTest("etcd under Docker and ctr is adopted, grown and fenced", async (test) => {
  await using site = await TheirEtcd.up("runtimes", "3.5", () => "", undefined, { hosts: 3, netAdmin: true });
  const { lab } = site;
  await installContainers(lab, "docker", "etcd", ["n1", "n2"]);
  await installContainers(lab, "ctr", "etcd", ["n3"]);
  const hide = "mkdir /opt/witness && mv /usr/bin/etcdctl /opt/witness/ && rm /usr/bin/etcd /usr/bin/etcdutl";
  await Promise.all(lab.hosts.map(({ name }) => lab.must(name, hide)));

  /**
   * The flags of each member. With them, a member that starts on an empty disk would form its own cluster.
   */
  const settings = (host: string) =>
    Object.entries({
      "name": host,
      "data-dir": "/data",
      "listen-peer-urls": `http://${site.address(host)}:2380`,
      "initial-advertise-peer-urls": `http://${site.address(host)}:2380`,
      "listen-client-urls": "http://0.0.0.0:2379",
      "advertise-client-urls": `http://${site.address(host)}:2379`,
      "initial-cluster": `${host}=http://${site.address(host)}:2380`,
      "initial-cluster-state": "new",
    });
  const dockerRun = (host: string, options: string) =>
    `/usr/bin/docker run ${options} --net=host --name=etcd -v /srv/etcd:/data lab.invalid/etcd:1 etcd ${
      settings(host).map(([key, value]) => `--${key} ${value}`).join(" ")
    }`;
  const write = (host: string, unit: string) =>
    lab.must(host, "cat >/etc/systemd/system/etcd.service && systemctl daemon-reload", {
      stdin: `${unit}\n`,
    });
  const unitOf = (command: string) =>
    `[Service]\nExecStart=${command}\n[Install]\nWantedBy=multi-user.target`;
  const holds = (command: string) =>
    until(command, () => site.etcdctl("n1", command).then(() => true, () => false), 120_000);

  await test.step("a container with a restart policy is refused, and its printed unit is adopted", async () => {
    await lab.must("n1", dockerRun("n1", "--detach --restart=always"));
    await holds("put witness kept");
    const { err } = await site.exits(78, "init --from n1");
    const [, unit = "", commands = ""] =
      /^(\[Unit\][^]*?)\nCheck that.*\n([^]*)/m.exec(err.replace(/^ +/gm, "")) ?? [];
    await write("n1", unit);
    await lab.must("n1", `set -e\n${commands}`);
    await holds("get witness");
    await site.exits(0, "init --from n1");
    await site.edit("n1");
    await site.apply();
  });

  await test.step("a member joins by flags of a script, and one by variables of a command", async () => {
    await lab.shadow("n2", "start", `#!/bin/sh\nexec ${dockerRun("n2", "--restart=on-failure:5")} "$@"\n`);
    await write("n2", unitOf("/usr/local/bin/start"));
    const variables = settings("n3").map(([key, value]) =>
      `--env ETCD_${key.toUpperCase().replaceAll("-", "_")}=${value}`
    );
    await write(
      "n3",
      unitOf(
        "/usr/bin/ctr -n default run --rm --net-host --cpu-shares 0 --mount type=bind,src=/srv/etcd,dst=/data,options=rbind:rw " +
          `${variables.join(" ")} lab.invalid/etcd:1 etcd etcd`,
      ),
    );
    await site.becomes("n1", "n2", "n3");
    const again = await site.quorate("init", "--from", "n3", "-");
    assert.match(again.out, /container: true/, again.err);
  });

  await test.step("containers that have outlived their units are fenced", async () => {
    for (const host of ["n2", "n3"]) await lab.must(host, "systemctl kill --kill-who=main -s KILL etcd");
    await site.mustBe("n1", "n2", "n3");
    await site.becomes("n1");
    assert.equal(await lab.must("n2", "! pgrep -x etcd && docker ps --all --quiet"), "");
    assert.equal(await lab.must("n3", "! pgrep -x etcd && ctr containers list --quiet"), "");
  });
});
