/** etcd whose data is on no volume: https://github.com/mantl/mantl/issues/737 */
import assert from "node:assert/strict";
import { installContainers } from "../hosts/containers.ts";
import { until } from "../hosts/mod.ts";
import { begin, TheirEtcd } from "./adopt_etcd.ts";
import { THREE } from "./adopt_kit.ts";
import { furtherTest } from "./scope.ts";

const UNIT = "/etc/systemd/system/etcd.service";

furtherTest("data inside containers is reported, and the advice moves it to the hosts", async () => {
  await using site = await TheirEtcd.up("volatile", "3.5", () => "", undefined, { hosts: 3 });
  const { lab } = site;
  const peer = (host: string) => `http://${site.address(host)}:2380`;
  await installContainers(lab, "podman", "etcd");
  await Promise.all(THREE.map((host) =>
    lab.must(host, `cat >${UNIT} && systemctl daemon-reload`, {
      stdin: `[Service]
ExecStart=/usr/bin/podman run --rm --name etcd --network host lab.invalid/etcd:1 etcd --name ${host} \\
  --listen-peer-urls ${peer(host)} --initial-advertise-peer-urls ${peer(host)} ${
        host === "n3" ? "--data-dir /store" : ""
      } \\
  --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://${site.address(host)}:2379 \\
  --initial-cluster ${THREE.map((one) => `${one}=${peer(one)}`).join()}
ExecStartPre=-/usr/bin/podman rm --force etcd
ExecStop=/usr/bin/podman stop etcd
[Install]
WantedBy=multi-user.target
`,
    })
  ));
  await begin(site, "etcd");
  const said = async (code: number, line: string) => {
    const { out, err } = await site.exits(code, line);
    return `${out}${err}`.replace(/\s+/g, " ");
  };
  assert.match(await said(0, "init --from n1"), /n1: \/n1\.etcd is inside the container.* erases/);

  await lab.on("n2", "systemctl restart etcd");
  await until(
    "n2 has failed",
    async () => (await lab.on("n2", "systemctl is-failed etcd")).code === 0,
    60_000,
  );
  const status = await said(0, "status");
  assert.match(status, /Add --volume \/n2\.etcd:\/n2\.etcd [^!]*`quorate rebuild etcd n2`/);
  assert.match(status, /! n3: \/store is inside the container[^!]*do not restart/);

  await Deno.writeTextFile(
    site.config,
    (await Deno.readTextFile(site.config)).replace(/^ +readOnly:.*/m, "      stabilize: 0s"),
  );
  const mount = (host: string, dir: string) =>
    lab.must(host, `sed -i 's|--network host|& --volume ${dir}:${dir}|' ${UNIT} && systemctl daemon-reload`);
  await Promise.all([mount("n1", "/n1.etcd"), mount("n2", "/n2.etcd")]);
  await site.exits(3, "rebuild etcd n1");
  await site.exits(0, "rebuild etcd n2");
  await site.exits(0, "rebuild etcd n1");
  await mount("n3", "/store");
  await site.exits(0, "rebuild etcd n3");

  await Promise.all(THREE.map((host) => lab.must(host, "systemctl restart etcd")));
  await until("all serve again", () => site.mustBe(...THREE).then(() => true, () => false), 60_000);
});
