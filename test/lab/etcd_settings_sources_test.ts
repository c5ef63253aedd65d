/**
 * A wiped member is repaired whatever form its settings have. No member is removed for a node that could not
 * replace it.
 */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { DATA, Site } from "./kit.ts";
import { furtherTest } from "./scope.ts";

const three = ["n1", "n2", "n3"];
const TLS = "/etc/etcd/tls";

/** The settings of a member, keyed by the names of etcd's flags. */
function settings(name: string, address: string, peers: string): Readonly<Record<string, string>> {
  return {
    name,
    "data-dir": DATA,
    "listen-peer-urls": `https://${address}:2380`,
    "listen-client-urls": `https://${address}:2379,https://127.0.0.1:2379`,
    "advertise-client-urls": `https://${address}:2379`,
    "initial-advertise-peer-urls": `https://${address}:2380`,
    "initial-cluster": peers,
    "initial-cluster-state": "new",
  };
}

const files = (prefix: string) => ({
  [`${prefix}cert-file`]: `${TLS}/${prefix === "" ? "server" : "peer"}.crt`,
  [`${prefix}key-file`]: `${TLS}/${prefix === "" ? "server" : "peer"}.key`,
  [`${prefix}trusted-ca-file`]: `${TLS}/ca.crt`,
  [`${prefix}client-cert-auth`]: "true",
});
const variable = (key: string) => `ETCD_${key.toUpperCase().replaceAll("-", "_")}`;

/** For each way to pass settings: the unit, and optionally etcd's config file. */
const forms:
  readonly ((told: Readonly<Record<string, string>>) => readonly [service: string, config?: string])[] = [
    (told) => {
      const flags = Object.entries({ ...told, ...files(""), ...files("peer-") }).map(([k, v]) =>
        `--${k}=${v}`
      );
      return [`ExecStart=/bin/sh -c "exec /usr/bin/etcd ${flags.join(" ")}"`];
    },
    (told) => {
      const section = (prefix: string) =>
        Object.entries(files(prefix)).map(([k, v]) => `  ${k.slice(prefix.length)}: ${v}\n`).join("");
      return [
        "ExecStart=/usr/bin/etcd --config-file /etc/etcd/etcd.yml",
        Object.entries(told).map(([k, v]) => `${k}: ${v}\n`).join("") +
        `client-transport-security:\n${section("")}peer-transport-security:\n${
          section("peer-")
        }log-outputs: [stderr]`,
      ];
    },
    (told) => {
      const all = Object.entries({ ...told, ...files(""), ...files("peer-") });
      return [`${all.map(([k, v]) => `Environment=${variable(k)}=${v}\n`).join("")}ExecStart=/usr/bin/etcd`];
    },
  ];

/** A wrapper for systemctl that hangs after it has started the preflight's unit. */
const HANGING = `#!/bin/sh
/usr/bin/systemctl "$@" || exit
case "$*" in "start "*quorate-trial*) exec sleep 60 ;; esac
`;
/**
 * Kills the hanging wrapper and all its ancestors up to sshd. The outermost process is killed first, so that
 * none can clean up.
 */
const KILL = `p=$(pgrep -fx 'sleep 60') all=
while [ "$p" -gt 1 ] && [ "$(cat /proc/$p/comm)" != sshd ]; do all="$p $all" p=$(cut -d ' ' -f 4 /proc/$p/stat); done
kill -KILL $all`;

furtherTest(
  "members of any form come back, and none is removed for a node that cannot start",
  async (test) => {
    await using site = await Site.up("forms", { hosts: 4, tls: true, etcd: "3.5" });
    const { lab } = site;
    const peers = lab.hosts.slice(0, 3).map((h) => `${h.name}=https://${h.address}:2380`).join(",");
    await Promise.all(
      lab.hosts.slice(0, 3).map(async ({ name, address }, index) => {
        const [service, config = ""] = forms[index]?.(settings(name, address, peers)) ?? [""];
        const unit =
          `[Service]\nType=notify\nUser=etcd\nRestart=always\n${service}\n[Install]\nWantedBy=multi-user.target\n`;
        await lab.must(name, "cat >/etc/systemd/system/etcd.service", { stdin: unit });
        await lab.must(
          name,
          "cat >/etc/etcd/etcd.yml; rm -f /etc/default/etcd; systemctl daemon-reload; systemctl enable -q --now etcd",
          {
            stdin: config,
          },
        );
      }),
    );
    await site.serving("n1");
    const config = await site.formed(three, { options: { configureMembers: false } });
    /** Lists the files that a preflight has left on a host. */
    const left = (host: string) =>
      lab.must(
        host,
        "ls -Ad /var/lib/etcd/*trial /var/lib/quorate/.trial /run/systemd/system/*trial* 2>/dev/null; " +
          "systemctl list-units --all --no-legend '*trial*'",
      );
    const own = (host: string) =>
      lab.must(
        host,
        "sha256sum /etc/systemd/system/etcd.service /etc/etcd/etcd.yml; ls -A /var/lib/quorate /etc/systemd/system/etcd.service.d " +
          "/run/systemd/system/etcd.service.d /run/systemd/system | grep -e quorate -e start -e trial | grep -vx quorate-seal.conf; ls -Ad /var/lib/etcd/*trial; systemctl is-active etcd; true",
      );

    for (const host of three) {
      const back = await test.step(`${host} comes back after its disk was wiped`, async () => {
        const before = await own(host);
        await lab.must(host, `systemctl stop etcd && find ${DATA} -mindepth 1 -delete`);
        await site.converges(config, ...three);
        assert.equal(await own(host), before, "nothing of the person's is changed, and nothing is left");
        await lab.must(host, "timeout 30 systemctl restart etcd");
        await site.serving(host);
        // A wiped member must never come back with its vote but without its data, whoever starts it.
        await lab.must(host, `systemctl stop etcd && mv ${DATA}/member /var/lib/etcd/kept`);
        await lab.must(host, `! timeout 30 systemctl start etcd && [ -z "$(ls -A ${DATA})" ]`);
        await lab.must(host, `mv /var/lib/etcd/kept ${DATA}/member && timeout 30 systemctl start etcd`);
        await site.serving(host);
      });
      // Stop if the member has not come back, because the next wipe would be the second lost disk.
      if (!back) return;
    }

    await test.step(
      "a dead member is not removed while its successor has a certificate of another CA",
      async () => {
        await lab.must("n3", "systemctl disable -q --now ssh; systemctl stop etcd");
        await site.serving("n1");
        await lab.must(
          "n4",
          `cd ${TLS} && mkdir kept && cp -p *.crt *.key kept && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
        -keyout other.key -out ca.crt -subj /CN=other-ca 2>/dev/null && for of in server peer; do
        openssl req -x509 -CA ca.crt -CAkey other.key -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout $of.key -out $of.crt \
          -subj /CN=n4 -addext basicConstraints=critical,CA:FALSE -addext "subjectAltName=IP:$(hostname -I | cut -d ' ' -f 1)" 2>/dev/null
        chown etcd $of.key; done`,
        );
        const replaced = site.config(["n1", "n2", "n4"]);
        const { err } = await site.apply(replaced, 3);
        assert.match(err, /do not trust each other.*\/etc\/etcd\/tls\/peer\.crt is signed by.*other-ca/);
        assert.equal((await site.members("n1")).length, 3);
        await lab.must("n4", `cd ${TLS} && cp -p kept/* . && chmod 600 peer.key && chown root peer.key`);
        const unreadable = await site.apply(replaced, 3);
        assert.match(
          unreadable.err,
          /etcd does not start on n4 when etcd\.service starts it: .*peer\.key: permission denied/,
        );
        assert.equal((await site.members("n1")).length, 3);
        assert.equal(await left("n4"), "");
        await lab.must("n4", `chown etcd ${TLS}/peer.key`);

        // Kill a run, together with everything that it has started on the node.
        await lab.shadow("n4", "systemctl", HANGING);
        await using run = site.start(replaced, "apply", "-o", "json");
        await lab.awaits("n4", "pgrep -fx 'sleep 60'", 60_000);
        run.kill("SIGKILL");
        await lab.must("n4", `rm /usr/local/bin/systemctl; ${KILL}`);
        assert.match(await left("n4"), /trial/);
        await until("systemd takes the trial away", async () => await left("n4") === "", 30_000);

        await site.converges(replaced, "n1", "n2", "n4");
      },
    );
  },
);
