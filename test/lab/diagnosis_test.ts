/** Host faults that have no detector, and secrets that must not leave the diagnosis. */
import assert from "node:assert/strict";
import { metadAdapter } from "../conformance/adapters/metad.ts";
import { DATA, Site } from "./kit.ts";
import { editConfig, THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

const DROP_INS = "/etc/systemd/system/etcd.service.d";
const PLANTED = /planted/i;

/** Plants different secrets on each host. */
const plant = (host: string): string =>
  `mkdir -p ${DROP_INS}; cat >${DROP_INS}/secrets.conf <<'END'
[Service]
Environment=DB_PASSWORD=planted-a-${host} "NEUTRAL=planted-b-${host}" API_TOKEN=/planted-c-${host}
SetCredential=login:planted-d-${host}
ExecStartPre=/bin/true --password planted-e-${host} -pplanted-f-${host} planted-g-${host}
ExecStart=
ExecStart=/usr/bin/etcd --discovery-proxy=http://me:planted-h-${host}@proxy.invalid
END
printf '%s\\n' SITE_SECRET=planted-i-${host} ETCD_ROOT_PASSWORD=planted-m-${host} 'SITE_NOTE="planted-j-${host}"' >>/etc/default/etcd
systemctl daemon-reload; systemctl restart etcd`;

/** Keeps what the host sends over SSH, as a session recorder does. */
const RECORD = `mkdir /var/tmp/sent
sed -i '1i ForceCommand sh -c "$SSH_ORIGINAL_COMMAND" | tee /var/tmp/sent/$$' /etc/ssh/sshd_config; systemctl reload ssh`;

/** Writes a program that logs the secrets of its environment and its arguments in one line. */
const careless = (end: string): string =>
  `printf '%s\\n' '#!/bin/sh' 'echo ERROR: cannot use $DB_PASSWORD $NEUTRAL $API_TOKEN $SITE_SECRET $SITE_NOTE $2' '${end}' \\
    >/usr/local/bin/careless; chmod +x /usr/local/bin/careless`;
const QUOTED = /ERROR: cannot use( \(hidden\)){5}/;

furtherTest("a custom plugin gets the diagnosis without any code", async () => {
  await using site = await metadAdapter.up(3);
  const config = await site.formed(THREE);
  await site.lab.must(
    "n3",
    `systemctl stop metad; chown root: ${site.data}/*; chmod 600 ${site.data}/*; systemctl start metad
    until systemctl -q is-failed metad; do sleep 0.2; done`,
  );
  const cause = /differs +\/var\/lib\/metad\/data\/.*owned by root:root.*when last healthy: owned by metad/;
  assert.match(await site.prints(config, 0, "status -v"), new RegExp(`evidence on n3.*\\n +${cause.source}`));
  assert.match(
    await site.prints(config, 0, "explain n3"),
    new RegExp(`${cause.source}.*\\n.*it logs: .*Permission denied`),
  );
});

furtherTest(
  "status, a failed step, the alert and explain name a fault's cause, and no secret",
  async (test) => {
    await using site = await Site.up("diagnosis", { hosts: 3 });
    const { lab } = site;
    const alerts = `${lab.dir}/alerts`;
    await site.formed(THREE);
    for (const host of THREE) await lab.must(host, plant(host));
    await lab.must("n3", RECORD);
    site.forget();
    const config = editConfig(
      site.config(THREE),
      (_, all) => Object.assign(all, { alerts: { command: ["/usr/bin/tee", "-a", alerts] } }),
    );
    await site.apply(config);
    const shown: string[] = [];
    const prints = async (code: number, line: string): Promise<string> => {
      const text = await site.prints(config, code, line);
      shown.push(text);
      return text;
    };

    await test.step("a healthy member has no diagnosis in status", async () => {
      assert.doesNotMatch(await prints(0, "status"), /Problem|Cause/);
      assert.match(await prints(0, "explain n3"), /n3 is healthy[^]*its own healthy state of/);
    });

    await test.step("a limit in a drop-in is named as the cause", async () => {
      await lab.must(
        "n3",
        `systemctl stop etcd; printf '[Service]\\nLimitNOFILE=12\\n' >${DROP_INS}/site.conf
      systemctl daemon-reload; ! systemctl start etcd`,
      );
      const cause = /LimitNOFILE is 12 in \S+site\.conf \(n1, n2, and when last healthy: 65536\)/;
      assert.match(await prints(0, "status -v"), new RegExp(`evidence on n3.*\\n.*${cause.source}`));
      assert.match(await prints(1, "apply"), cause);
      assert.match(Deno.readTextFileSync(alerts), new RegExp(`Evidence on n3: [^"]*${cause.source}`));
      assert.match(
        JSON.parse(await prints(0, "explain n3 -o json")).services[0].diagnosis.findings[0].text,
        cause,
      );
      await lab.must("n3", `rm ${DROP_INS}/site.conf; systemctl daemon-reload`);
    });

    await test.step("a start that fails, and prints its secrets without their names", async () => {
      // An open incident sends no second alert.
      await prints(0, "apply --retry");
      await lab.must(
        "n3",
        `${
          careless("exit 1")
        }; printf '[Service]\\nExecStart=\\nExecStart=/usr/local/bin/careless --token planted-k\\n' >${DROP_INS}/site.conf
      systemctl daemon-reload; ! systemctl restart etcd; journalctl -u etcd | grep -q 'cannot use .*planted-k'`,
      );
      assert.match(await prints(0, "status"), new RegExp(`the service has failed: ${QUOTED.source}`));
      assert.match(await prints(1, "apply --retry"), new RegExp(`output .*\\n +${QUOTED.source}`));
      for (const line of ["explain n3", "status -o json", "status -o html", "journal -o json"]) {
        assert.match(await prints(0, line), QUOTED, line);
      }
      assert.match(Deno.readTextFileSync(alerts), QUOTED);
      await prints(0, "journal");
      await lab.must("n3", `rm ${DROP_INS}/site.conf; systemctl daemon-reload`);
    });

    await test.step("a member that runs, does not serve, and prints its secrets", async () => {
      await lab.must(
        "n3",
        `${
          careless("exec sleep 999")
        }; printf '[Service]\\nType=simple\\nExecStart=\\nExecStart=/usr/local/bin/careless\\n' >${DROP_INS}/site.conf
      systemctl daemon-reload; systemctl reset-failed etcd; systemctl start etcd`,
      );
      assert.match(await prints(0, "status"), new RegExp(`its log repeats: ${QUOTED.source}`));
      await lab.must("n3", `systemctl stop etcd; rm ${DROP_INS}/site.conf; systemctl daemon-reload`);
    });

    await test.step("a start that hangs, logs its secrets, and has its data held by another process", async () => {
      await lab.must(
        "n3",
        `printf '#!/bin/sh\\nenv | sed "s/.*=/ERROR: cannot use /" | grep -e -[abij]-\\nsleep 999\\n' >/usr/local/bin/hang
      chmod +x /usr/local/bin/hang; printf '[Service]\\nExecStartPre=/usr/local/bin/hang planted-k\\n' >${DROP_INS}/site.conf
      systemd-run -q -u holder flock ${DATA}/member/snap/db sh -c 'sleep 999; : planted-l'
      systemctl daemon-reload; systemctl reset-failed etcd; systemctl start --no-block etcd
      until journalctl -u etcd | grep -q 'cannot use planted'; do sleep 0.2; done`,
      );
      const text = await prints(0, "explain n3");
      assert.match(text, /snap\/db is held by `\S*flock .*holder\.service/);
      assert.match(text, /in the phase start-pre .*\/usr\/local\/bin\/hang/);
      assert.match(text, /it logs: ERROR: cannot use \(hidden\)/);
      await prints(0, "status -o json");
    });

    await test.step("the host has sent no secret over SSH", async () => {
      const sent = await lab.must(
        "n3",
        `{ cat /var/tmp/sent/*; grep -ahoE '"bytes":"[^"]*' /var/tmp/sent/* | cut -c 10- | base64 -d; } |
      grep -aE 'planted|DB_PASSWORD' | sort -u`,
      );
      assert.match(sent, /DB_PASSWORD=\(secret\)/);
      // Nothing marks the short arguments planted-k and planted-l as secrets, so only the manager hides them.
      assert.equal(sent.match(/.{0,80}planted-[^kl].{0,20}/g), null);
    });

    await test.step("no output and no stored file has a secret", async () => {
      const stored = await lab.exec(["grep", "-rh", "", site.state, alerts]);
      assert.match(stored.stdout, /"name":"DB_PASSWORD","value":"\(hidden\)"/);
      for (const text of [...shown, stored.stdout]) {
        assert.equal(PLANTED.exec(text) && text.match(/.{0,80}planted.{0,20}/i)?.[0], null);
      }
    });
  },
);
