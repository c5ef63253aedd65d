/** From a cluster that was built by hand to unattended operation, as a new operator does it with the executable alone. */
import assert from "node:assert/strict";
import { parse } from "yaml";
import { builtExecutable } from "../hosts/executable.ts";
import { labUp, until } from "../hosts/mod.ts";
import { furtherStep } from "../lab/scope.ts";

const MEMBERS = ["n1", "n2", "n3"];
const CONFIG = "/root/quorate.yaml";
const KEY = "/root/quorate-etcd.key";
const METRICS = "/srv/metrics/quorate.prom";
const UNIT = "quorate-watch.service";

Deno.test("a cluster that was built by hand runs unattended after a few commands", async (test) => {
  const exe = builtExecutable();
  await using lab = await labUp({ name: "unattended", hosts: ["mg", ...MEMBERS, "n4"] });
  const at = (host: string): string => lab.hosts.find(({ name }) => name === host)?.address ?? "";
  const type = (line: string) => lab.on("mg", `cd /root; ${line}`, { timeoutMs: 240_000 });
  const must = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await type(line);
    assert.equal(code, 0, `${line}\n${stdout}\n${stderr}`);
    return `${stdout}${stderr}`;
  };
  const copy = async (from: string, to: string, mode: string) =>
    await lab.must("mg", `install -D -m ${mode} /dev/null ${to} && cat >${to}`, {
      stdin: await Deno.readFile(from),
    });
  await copy(exe, "/usr/local/bin/quorate", "755");
  for (const name of ["id_ed25519", "known_hosts"]) {
    await copy(`${lab.dir}/${name}`, `/root/.ssh/${name}`, "600");
  }
  await must(
    `printf '#!/bin/sh\\nlogger -t alerts\\n' >/usr/local/bin/notify; chmod +x /usr/local/bin/notify`,
  );
  await Promise.all(MEMBERS.map((host) =>
    lab.must(
      host,
      `cat >/etc/default/etcd <<END
ETCD_NAME=${host}
ETCD_LISTEN_PEER_URLS=http://${at(host)}:2380
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://${at(host)}:2380
ETCD_LISTEN_CLIENT_URLS=http://${at(host)}:2379,http://127.0.0.1:2379
ETCD_ADVERTISE_CLIENT_URLS=http://${at(host)}:2379
ETCD_INITIAL_CLUSTER=${MEMBERS.map((one) => `${one}=http://${at(one)}:2380`).join(",")}
END
systemctl enable -q --now etcd`,
      { timeoutMs: 120_000 },
    )
  ));
  await lab.awaits("n1", "ETCDCTL_API=3 etcdctl put witness kept");

  const init = `quorate init --from ${at("n1")} --unattended`;
  const target = `ssh://${at("n4")}/srv/copies`;
  const flags = `--copy-to ${target} --new-key ${KEY} --alert /usr/local/bin/notify --metrics ${METRICS}`;

  await test.step("audit finds unprotected events, without a config", async () => {
    assert.match((await type(`quorate audit --from ${at("n1")}`)).stdout, /^unprotected +A host is lost/m);
  });

  await furtherStep(test, "a wrong flag is named, and nothing is written", async () => {
    const wrong = [
      [`--spare ${at("n2")} ${flags}`, /--spare: \S+ is the member n2/],
      [`--spare none ${flags} --copy-to /mnt/nothing`, /--copy-to: \/mnt\/nothing cannot be used/],
      [`--spare none ${flags} --reboot-window '02:00-05:00 Europe/Berlim'`, /--reboot-window: .*time zone/],
    ] as const;
    for (const [more, message] of wrong) assert.match((await type(`${init} ${more}`)).stderr, message);
    await must(`! [ -e ${CONFIG} ] && ! [ -e ${KEY} ] && ! [ -e /srv/metrics ]`);
  });

  await furtherStep(test, "on a terminal it asks, and asks again after a wrong answer", async () => {
    const answers = [
      at("n3"),
      "n4",
      target,
      "",
      "/root/asked.key",
      "hooks",
      "https://hooks.slack.com/T0",
      "",
      "",
      "7d",
    ];
    // A prompt discards what was typed ahead, so each answer waits for its question.
    const typist = answers.map((answer, i) =>
      `until [ "$(grep -aoE '(Spare hosts|Off-site|Encryption of|File for|Receiver of|Window for|Zones of|Interval of)|  error ' log | uniq | grep -vc error)" -gt ${i} ]; do sleep 0.1; done; printf '%s\\r' '${answer}'`
    );
    const said = await must(`: >log; { ${typist.join("; ")}; } | script -qefc '${init} asked.yaml' log`);
    assert.match(said, /is the member n3[^]*a receiver is an http or https URL/);
    const { nodes, services: { etcd }, alerts } = parse(await must("cat asked.yaml"));
    assert.deepEqual(nodes.n4, { host: "n4", address: at("n4") });
    assert.deepEqual([etcd.policy.drill, alerts.format], [
      { every: "7d", identity: "/root/asked.key" },
      "slack",
    ]);
    assert.equal(await must("stat -c %a asked.yaml asked.key | xargs echo -n"), "600 600");
  });

  await test.step("init writes the config, and the first apply stores an encrypted copy", async () => {
    const zones = [...MEMBERS, "n4"].map((node) => `--zone ${node}=zone-${node}`).join(" ");
    const said = await must(
      `${init} --spare ${at("n4")} ${flags} ${zones} --reboot-window 'Sun 02:00-05:00 Europe/Berlin'`,
    );
    assert.match(
      said,
      /would only record the identity[^]*spares +n4[^]*quorate-etcd\.key is the private key/,
    );
    await must("quorate apply");
    await lab.must("n4", "ls /srv/copies/etcd/*.snapshot.zst.age");
  });

  await test.step(
    "schedule install keeps its kind and its settings, and the service can write its metrics",
    async () => {
      await must("rm -r /srv/metrics");
      assert.match(
        await must("quorate schedule install --with watch --listen 9463 --every 5m"),
        /created \/srv\/metrics/,
      );
      assert.doesNotMatch(await must("cd /; quorate schedule install"), /^[+-]/m);
      await until(
        "the service has written its metrics",
        async () => (await type(`grep -q '^quorate_quorum_held.* 1$' ${METRICS}`)).code === 0,
        120_000,
      );
      // The second installation restarts the service without waiting for it.
      await lab.awaits(
        "mg",
        `systemctl is-active ${UNIT} && [ -z "$(systemctl show -p Job --value ${UNIT})" ]`,
        120_000,
      );
      await must("! systemctl cat quorate.timer");
      await lab.awaits(
        "mg",
        `bash -c 'exec 3<>/dev/tcp/127.0.0.1/9463; printf "GET /healthz HTTP/1.0\\r\\n\\r\\n" >&3; head -n 1 <&3' | grep 200`,
      );
      assert.match((await type("quorate schedule install --listen 22")).stderr, /cannot listen on 22/);
    },
  );

  await test.step("the new key opens the copy in a drill, and audit finds nothing unprotected", async () => {
    assert.match(
      await must(`quorate drill --identity ${KEY}`),
      /^passed +Restore of the newest backup: /m,
    );
    const { code, stdout } = await type("quorate audit");
    assert.match(stdout, /^automatic +A host is lost/m);
    assert.doesNotMatch(stdout, /^(?:unprotected|dangerous)/m);
    assert.equal(code, 0, stdout);
  });

  await furtherStep(test, "the journal names a reboot, and its cause", async () => {
    await lab.must("n3", "touch /run/reboot-required");
    await must("quorate reboot --if-needed n3");
    assert.match(await must("quorate journal --since 1h"), /converged .* reboot on n3 \(update\)$/m);
  });
});
