/** Two instances of an application compete for a lock, on hosts that are not in the config. */
import assert from "node:assert/strict";
import type { Lab } from "../../hosts/mod.ts";
import lockHolder from "../../hosts/zookeeper/lock_holder.py" with { type: "text" };
import { Ensemble } from "../zookeeper_kit.ts";
import { type Application, FIRST, LAST, newList, Operator } from "./operator.ts";

const HOSTS = ["n7", "n8"];
const SERVERS = "/etc/holder.servers";
/** An exit code of curl. */
const HTTP_ERROR = 22;
const UNIT = `[Service]
ExecStart=/usr/bin/python3 /opt/holder.py ${SERVERS}
ExecReload=kill -HUP $MAINPID
Restart=always
TimeoutStopSec=5
`;

/** The answer of the instance that holds the lock, if the other one waits for it. Fails if both believe that they hold it. */
async function askHolder(lab: Lab, path: string): Promise<string | undefined> {
  const request = `curl -fs -m 10 http://127.0.0.1:8000/${path}`;
  const replies = await Promise.all(HOSTS.map((host) => lab.on(host, request)));
  const answers = replies.filter(({ code }) => code === 0);
  assert.ok(answers.length < 2, "both instances hold the lock");
  return replies.some(({ code }) => code === HTTP_ERROR) ? answers[0]?.stdout : undefined;
}

const holders = (lab: Lab): Application => ({
  hosts: HOSTS,
  names: lab.hosts.filter(({ name }) => HOSTS.includes(name)).map(({ address }) => address),
  unit: "holder",
  write: async (value) => await askHolder(lab, `put/${value}`) === value,
  read: () => askHolder(lab, "values"),
});

Deno.test(
  "a lock has one holder through the replacement of all servers, a recovery and a restore",
  async () => {
    await using site = await Ensemble.up("client-lock", 8);
    const { lab } = site;
    using operator = new Operator(site, holders(lab));
    const configure = (servers: string) =>
      lab.each(HOSTS, `echo ${servers} >${SERVERS}; systemctl reload-or-restart holder`);
    await Promise.all([operator.types("apply"), lab.unpack(HOSTS, ["python3-kazoo"])]);
    for (const host of HOSTS) {
      await lab.must(host, "cat >/opt/holder.py", { stdin: lockHolder });
      await lab.must(host, "cat >/etc/systemd/system/holder.service", { stdin: UNIT });
    }
    await configure((await operator.types("endpoints coordination -o zookeeper")).trim());
    await operator.writes("installed");
    const lock = await askHolder(lab, "lock");
    assert.ok(lock);

    const plan = await operator.replacesTwo();
    await configure(newList(plan));
    await operator.confirmsUpdate(plan);
    await operator.replacesLast();
    assert.equal(await askHolder(lab, "lock"), lock, "the lock was held throughout");
    await operator.restartsAndReads("restarted");

    await operator.losesMajority();
    await operator.follows("recover");
    await operator.writes("recovered");
    await operator.restartsAndReads("restarted-again");

    // The lock in the snapshot belongs to a process that has exited since.
    await operator.types("backup coordination");
    await lab.each(HOSTS, "systemctl restart holder");
    await operator.writes("after-backup");
    await operator.losesDisks(LAST);
    operator.edit({ members: FIRST });
    const restore = await operator.follows("restore");
    operator.givesUp("after-backup");
    operator.mustWarn(restore, "no member");
    await configure(newList(restore));
    await operator.confirmsUpdate(restore);
    await operator.restartsAndReads("restored");
    await site.mustBe(...FIRST);
  },
);
