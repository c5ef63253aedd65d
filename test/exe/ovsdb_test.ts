/**
 * Tests the plugin from the guide with the executable and Debian's OVN. `ovn-nbctl` verifies the results.
 *
 * @module
 */
import assert from "node:assert/strict";
import { builtExecutable } from "../hosts/executable.ts";
import { type Lab, labUp } from "../hosts/mod.ts";
import { formOvsdbByHand, installOvsdb, OVSDB_UNIT } from "../hosts/ovsdb.ts";
import { editConfig, mustExit, policy, THREE } from "../lab/managed.ts";
import { furtherTest } from "../lab/scope.ts";
import { root, scratch } from "./kit.ts";

const WIPE = `systemctl stop ${OVSDB_UNIT} && rm /var/lib/ovn/ovnnb_db.db`;
const STATUS = "ovs-appctl -t /run/ovn/ovnnb_db.ctl cluster/status OVN_Northbound";
const NBCTL = "ovn-nbctl --no-leader-only --timeout 10";
const SOUTHBOUND =
  "systemctl show -p MainPID,ActiveState ovn-ovsdb-server-sb && stat -c %i /var/lib/ovn/ovnsb_db.db";

/** Runs a command that must exit with this code, and returns its output. `line` is split at its spaces, and `more` is not. */
type Quorate = (code: number, line: string, ...more: readonly string[]) => Promise<string>;

/** Fills the home of an author, who has only the executable, the example, and SSH access to hosts with OVN. */
async function authorAt(home: string, lab: Lab): Promise<Quorate> {
  const executable = builtExecutable();
  await installOvsdb(lab);
  Deno.writeTextFileSync(`${home}/ovsdb.ts`, Deno.readTextFileSync(`${root}examples/ovsdb/ovsdb.ts`));
  Deno.mkdirSync(`${home}/.ssh`);
  for (const name of ["id_ed25519", "known_hosts"]) {
    Deno.copyFileSync(`${lab.dir}/${name}`, `${home}/.ssh/${name}`);
  }
  const env = [
    "env",
    "-C",
    home,
    `HOME=${home}`,
    `QUORATE_STATE=${home}/state`,
    `QUORATE_CACHE=${home}/cache`,
  ];
  return async (expected, line, ...more) => {
    const { code, stdout, stderr } = await lab.exec([...env, executable, ...line.split(" "), ...more], {
      timeoutMs: 1_800_000,
    });
    mustExit({ code, out: stdout, err: stderr }, expected, line);
    return stdout + stderr;
  };
}

/** Asserts that exactly these hosts are the members, and that each has exactly these switches. */
async function mustHave(lab: Lab, members: readonly string[], switches: readonly string[]): Promise<void> {
  const addresses = lab.hosts.filter(({ name }) => members.includes(name)).map(({ address }) => address);
  for (const host of members) {
    assert.deepEqual((await lab.must(host, STATUS)).match(/(?<= at tcp:)[\d.]+/g)?.sort(), addresses.sort());
    assert.deepEqual((await lab.must(host, `${NBCTL} ls-list`)).match(/(?<=\()\w+/g)?.sort(), switches);
  }
}

furtherTest(
  "the OVSDB example adopts a cluster that was built by hand, repairs it, and recovers it",
  async () => {
    // Without `netAdmin`, `explain` cannot read the packet filter of a host that has nft.
    await using lab = await labUp({ name: "short-ovsdb", hosts: 4, netAdmin: true });
    const home = scratch();
    const quorate = await authorAt(home, lab);
    await formOvsdbByHand(lab, THREE);
    await lab.must("n1", `${NBCTL} ls-add first && systemctl start ovn-ovsdb-server-sb`);
    await lab.awaits("n1", "test -S /run/ovn/ovnsb_db.sock");
    const southbound = await lab.must("n1", SOUTHBOUND);

    // n1 has created the cluster, so n3 is a follower, which cannot prove the quorum.
    const from = `--from root@${lab.hosts[2]?.address} --service ./ovsdb.ts`;
    assert.match(await quorate(0, `explain n2 ${from}`), /ovsdb \(ovsdb\): n2 .*healthy/);
    assert.match(await quorate(0, `init ${from}`), /lists the 3 members/);
    const config = editConfig(
      `${home}/quorate.yaml`,
      (service) => service.policy = { ...policy, deadAfter: "3s" },
    );
    await quorate(0, "apply");
    assert.equal(await quorate(0, "apply"), "");

    // Without the start guard, OVN's script would create a second cluster on the first node.
    await lab.must("n1", `${WIPE} && ! systemctl start ${OVSDB_UNIT}`);
    await lab.awaits("n2", `${NBCTL} --may-exist ls-add second`);
    await quorate(0, "apply");
    await mustHave(lab, THREE, ["first", "second"]);
    assert.doesNotMatch(await quorate(0, "backup ovsdb -v"), /linearizable|private network/);

    await lab.must("n1", `${NBCTL} ls-add third`);
    await lab.each(["n2", "n3"], WIPE);
    await lab.awaits("n1", `${STATUS} | grep -q 'Leader: unknown'`);
    await quorate(0, "recover ovsdb --yes-lose-writes");
    await mustHave(lab, THREE, ["first", "second", "third"]);

    await lab.each(THREE, WIPE);
    await quorate(0, "restore ovsdb --yes-lose-writes");
    await mustHave(lab, THREE, ["first", "second", "third"]);

    const members = ["n2", "n3", "n4"];
    editConfig(config, (service, all) => {
      all.nodes.n4 = { host: lab.hosts[3]?.address };
      service.members = members;
    });
    await quorate(0, "apply");
    await mustHave(lab, members, ["first", "second", "third"]);
    await lab.must("n1", "cd /var/lib/ovn && ls .quorate-*/ovnnb_db.db && test ! -e ovnnb_db.db");
    assert.equal(await lab.must("n1", SOUTHBOUND), southbound, "the other database in that directory");
    assert.match(await quorate(2, `audit ${from}`), /ovsdb: serving, with 3 of 3/);
  },
);

const CLIENT = [
  ...["--write", `${NBCTL} --may-exist ls-add $key`],
  ...["--read", `${NBCTL} ls-list`],
];
const checkOn = ({ hosts }: Lab): string =>
  `check ovsdb.ts --on ${hosts.map(({ address }) => `root@${address}`).join()} --yes-destroy-data`;

furtherTest("the OVSDB example passes check --on under a writing client", async () => {
  await using lab = await labUp({ name: "short-ovsdb", hosts: 4 });
  const quorate = await authorAt(scratch(), lab);
  const output = await quorate(0, checkOn(lab), ...CLIENT);
  if (Deno.args.includes("--verbose")) console.log(output);
  assert.match(
    output,
    /passed 18 scenarios.*made [1-9]\d+ acknowledged writes during the scenarios, and none was lost/s,
  );
  assert.deepEqual(await lab.each([...THREE, "n4"], "ls -A /var/lib/ovn"), ["", "", "", ""]);
});

/** `restore` fails if it can see the socket or the data of the member on its host. */
const ONLINE = `
  leave: () => sh\`\${appctl} cluster/leave \${DB}\`,
  restoreServer: ({ url }) => sh\`ovsdb-tool create-cluster \${FILE} /usr/share/ovn/ovn-nb.ovsschema \${url} &&
    ovsdb-server --unixctl=/run/own.ctl --remote=punix:/run/own.sock ./\${FILE}\`,
  restore: ({ file }) => sh\`test ! -e /run/ovn/ovnnb_db.sock && test ! -e /var/lib/ovn/\${FILE} &&
    ovsdb-client restore unix:/run/own.sock \${DB} <\${file}\`,`;

furtherTest(
  "a member leaves with its own command, and a backup is restored into a temporary server",
  async () => {
    await using lab = await labUp({ name: "short-ovsdb", hosts: 4 });
    const home = scratch();
    const quorate = await authorAt(home, lab);
    const file = `${home}/ovsdb.ts`;
    Deno.writeTextFileSync(file, Deno.readTextFileSync(file).replace(/^ {2}restore: .*/m, () => ONLINE));
    const output = await quorate(0, `${checkOn(lab)} --only add,backup,recover,restore -v`, ...CLIENT);
    assert.match(output, /cluster\/leave.*into a temporary server.*passed 5 scenarios/s);
  },
);
