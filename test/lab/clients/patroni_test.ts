/** Debian's Patroni with PostgreSQL on the hosts of the first etcd members. Runs the example of docs/clients.md. */
import assert from "node:assert/strict";
import { parse, stringify } from "yaml";
import type { Lab } from "../../hosts/mod.ts";
import { operatorShell } from "../../hosts/operator_shell.ts";
import { shellOf } from "../../docs.ts";
import { Site } from "../kit.ts";
import { type Application, FIRST, found, LAST, newList, Operator, WAIT_MS } from "./operator.ts";

const HOSTS = ["n1", "n2"];
const BINARIES = "/usr/lib/postgresql/15/bin";
const CONFIG = "/etc/patroni/config.yml";

/** Runs a statement on the primary, or on the replica. Undefined if that fails. */
async function sql(
  lab: Lab,
  statement: string,
  role: "primary" | "standby" = "primary",
): Promise<string | undefined> {
  const server = `host=${HOSTS.join(",")} user=postgres target_session_attrs=${role}`;
  const { code, stdout } = await lab.on("n1", `timeout 20 ${BINARIES}/psql '${server}' -Atqc "${statement}"`);
  return code === 0 ? stdout.trim() : undefined;
}

const insert = async (lab: Lab, value: string): Promise<boolean> =>
  await sql(lab, `create table if not exists kept (value text); insert into kept values ('${value}')`) !==
    undefined;

const database = (lab: Lab): Application => ({
  hosts: HOSTS,
  names: HOSTS.map((host) => `patroni.service on ${host}`),
  unit: "patroni",
  write: async (value) =>
    await insert(lab, value) &&
    await sql(lab, `select distinct value from kept where value = '${value}'`, "standby") === value,
  read: () => sql(lab, "table kept"),
});

async function install(site: Site, host: string): Promise<void> {
  const listener = (port: number) => ({
    listen: `${site.address(host)}:${port}`,
    connect_address: `${site.address(host)}:${port}`,
  });
  const config = {
    scope: "db",
    name: host,
    etcd3: { protocol: "http", hosts: FIRST.map((member) => `${site.address(member)}:2379`).join(",") },
    restapi: listener(8008),
    bootstrap: {
      dcs: { loop_wait: 2, postgresql: { use_pg_rewind: true } },
      initdb: ["data-checksums", "no-sync"],
    },
    postgresql: {
      ...listener(5432),
      data_dir: "/var/lib/postgresql/db",
      bin_dir: BINARIES,
      basebackup: { checkpoint: "fast" },
      parameters: { shared_buffers: "8MB" },
      pg_hba: ["local all all trust", "host all,replication all samenet trust"],
      authentication: {
        superuser: { username: "postgres" },
        replication: { username: "replicator", password: "example" },
      },
    },
  };
  await site.lab.must(
    host,
    `set -e; cat >${CONFIG}; id postgres || useradd -r -d /var/lib/postgresql postgres
    install -d -o postgres /var/lib/postgresql /run/postgresql; systemctl enable --now patroni`,
    { stdin: stringify(config) },
  );
}

/** Runs the manual's example. Only the path of `ssh` differs, so that it uses the lab's keys. */
async function publishAsDocumented(operator: Operator): Promise<void> {
  const { lab } = operator.site;
  const { bash } = await operatorShell(lab);
  const page = await Deno.readTextFile(new URL("../../../docs/clients.md", import.meta.url));
  const [onEachHost, restart, ...rest] = shellOf(page).filter(({ heading }) =>
    heading === "Example: Patroni"
  );
  assert.ok(onEachHost && restart && rest.length === 0, "the test runs every block of the example");
  operator.edit(
    parse(found(page, /^```yaml\n(publish:[^]*?)^```/m).replaceAll("/usr/bin/ssh", `${lab.dir}/bin/ssh`)),
  );
  await operator.types("apply");
  await lab.each(HOSTS, `set -e; sed -i '/^  hosts:/d' ${CONFIG}\n${onEachHost.text}`);
  await lab.mustExec([...bash, "-ec", restart.text], { timeoutMs: WAIT_MS });
}

const otherThan = (host: string): string => host === "n1" ? "n2" : "n1";

async function stopAsAdvised(
  operator: Operator,
  command: "recover" | "restore",
  replica: string,
): Promise<void> {
  const plan = await operator.types(`${await operator.advised(command)} --dry-run`);
  operator.mustSay(
    plan,
    /Patroni, first stop all except the last primary, and start them when it leads again/,
  );
  await operator.site.lab.must(replica, "systemctl stop patroni");
}

Deno.test(
  "Patroni keeps its rows through the replacement of all members, a recovery and a restore",
  async () => {
    await using site = await Site.up("client-pg", { hosts: 6 });
    const { lab } = site;
    using operator = new Operator(site, database(lab));
    const leaderAt = async (member: string) => await site.get(member, "/service/db/leader");
    await Promise.all([
      operator.types("apply"),
      lab.unpack(HOSTS, ["patroni", "python3-etcd", "postgresql-15"]),
    ]);
    await Promise.all(HOSTS.map((host) => install(site, host)));
    await operator.writes("installed");
    const started = await sql(lab, "select pg_postmaster_start_time()");
    assert.ok(started);

    const plan = await operator.replacesTwo();
    await operator.isRefusedBecauseOf(CONFIG);
    const hosts = newList(plan).replaceAll(found(plan, /without\s+`([^`]+)`/), "");
    await lab.each(
      HOSTS,
      `sed -i 's|^  hosts:.*|  hosts: ${hosts}|' ${CONFIG} && patronictl -c ${CONFIG} list | grep Leader`,
    );
    // Patroni may not have refreshed its member list yet, so its running process may still block the removal
    // of n3.
    operator.mustNotSay(await operator.plans(LAST), /read from/);
    // Before n3 leaves, the operator automates the update of Patroni's list.
    operator.edit({ members: ["n4", "n5", "n3"] });
    await publishAsDocumented(operator);
    await operator.replacesLast();
    assert.equal(await sql(lab, "select pg_postmaster_start_time()"), started, "the primary ran throughout");
    await operator.restartsAndReads("restarted");

    const replica = otherThan(await leaderAt("n4"));
    await operator.losesMajority();
    await operator.awaits("the primary steps down", async () => await sql(lab, "select 1") === undefined);
    await stopAsAdvised(operator, "recover", replica);
    await operator.follows("recover");
    await operator.awaits("the last primary leads", async () => await leaderAt("n4") === otherThan(replica));
    await lab.must(replica, "systemctl start patroni");
    await operator.writes("recovered");
    await operator.restartsAndReads("restarted-again");

    // The snapshot names a primary that later misses a row, and that starts again during the outage.
    await operator.types("backup metadata");
    const stale = await leaderAt("n4");
    const primary = otherThan(stale);
    await lab.must(stale, "systemctl stop patroni");
    await operator.writes("after-backup", (value) => insert(lab, value));
    await operator.losesDisks(LAST);
    await lab.must(stale, "systemctl start patroni");
    operator.edit({ members: FIRST });
    await stopAsAdvised(operator, "restore", stale);
    const restore = await operator.follows("restore");
    assert.equal(await leaderAt("n1"), "", "the lock of the former primary has not returned");
    operator.mustSay(restore, new RegExp(`patroni.service on ${primary}[^:]* not reconnected.*restart`));
    await lab.must(primary, "systemctl restart patroni");
    await operator.awaits("the last primary leads", async () => await leaderAt("n1") === primary);
    await lab.must(stale, "systemctl start patroni");
    await operator.writes("restored");
    await operator.restartsAndReads("restarted-last");
    await site.mustBe(...FIRST);
  },
);
