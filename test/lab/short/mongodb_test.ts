/**
 * Tests the MongoDB example on real hosts. pymongo verifies the results.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { quorateCommand } from "../../hosts/executable.ts";
import type { Lab } from "../../hosts/mod.ts";
import { mongodbLab } from "../../hosts/mongodb.ts";
import { editConfig, environment, mustExit, policy, THREE } from "../managed.ts";
import { furtherTest } from "../scope.ts";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));
const PASSWORD = "correct-horse";
const WIPE = "systemctl stop mongod && find /var/lib/mongodb -mindepth 1 -delete";
const REQUIRE_LOGIN =
  `cd /etc && umask 077 && echo sharedkey >mongod.key && echo '{"password": "${PASSWORD}"}' >mongod.login &&
  chown mongodb mongod.key mongod.login && echo 'security: { keyFile: /etc/mongod.key }' >>mongod.conf &&
  systemctl enable -q --now mongod`;

/** Runs a command that must exit with this code, and returns its output. `line` is split at its spaces, and `more` is not. */
type Quorate = (code: number, line: string, ...more: readonly string[]) => Promise<string>;

/** Makes the lab's folder the home of an operator who has the example. */
function operatorOf(lab: Lab): Quorate {
  Deno.copyFileSync(`${ROOT}examples/mongodb/mongodb.ts`, `${lab.dir}/mongodb.ts`);
  Deno.symlinkSync(lab.dir, `${lab.dir}/.ssh`);
  return async (expected, line, ...more) => {
    const words = [...environment(lab.dir), ...quorateCommand([...line.split(" "), ...more])];
    const { code, stdout, stderr } = await lab.exec(words, { timeoutMs: 5_400_000 });
    if (Deno.args.includes("--verbose")) console.log(`$ quorate ${line}\n${stdout}${stderr}`);
    mustExit({ code, out: stdout, err: stderr }, expected, line);
    return stdout + stderr;
  };
}

/** A command in which `client` is connected to the member on its host, or with `replicaSet` to the primary. */
const python = (code: string, settings = "directConnection=True"): string =>
  `python3 -c 'import os, pymongo; client = pymongo.MongoClient(w="majority", timeoutMS=8000, ${settings}); ${code}'`;
const LOGIN = `username="admin", password="${PASSWORD}"`;
const onMember = (code: string): string => python(code, `directConnection=True, ${LOGIN}`);
const write = (key: string): string =>
  python(`client.test.keys.replace_one({"_id": "${key}"}, {}, upsert=True)`, `replicaSet="rs0", ${LOGIN}`);
const PRINT_KEYS = 'print(*client.test.keys.distinct("_id"))';
const PRINT_MEMBERS = 'print(sorted((m["host"], m["votes"], m["priority"], m["tags"]) ' +
  'for m in client.admin.command("replSetGetConfig")["config"]["members"]))';

/** n1 is the primary, n3 has attributes of its own, and n4 does not vote. */
async function formByHand(lab: Lab): Promise<void> {
  await lab.each([...THREE, "n4"], REQUIRE_LOGIN);
  const attributes = [{ priority: 2 }, {}, { priority: 0, tags: { use: "backup" } }, {
    priority: 0,
    votes: 0,
  }];
  const members = lab.hosts.map(({ address }, index) => ({
    _id: index,
    host: `${address}:27017`,
    ...attributes[index],
  }));
  await lab.awaits(
    "n1",
    python(`client.admin.command("replSetInitiate", ${JSON.stringify({ _id: "rs0", members })})`),
  );
  await lab.awaits(
    "n1",
    python(`client.admin.command("createUser", "admin", pwd="${PASSWORD}", roles=["root"])`),
  );
  for (const { name } of lab.hosts) await lab.awaits(name, write("first"));
}

furtherTest(
  "the MongoDB example manages a set that has a password, a non-voter and a locked secondary",
  async (test) => {
    await using lab = await mongodbLab("short-mongodb");
    const quorate = operatorOf(lab);
    await formByHand(lab);
    const members = await lab.must("n1", onMember(PRINT_MEMBERS));
    const init = `init --from root@${lab.hosts[3]?.address} --service ./mongodb.ts`;

    await test.step("init asks for the password", async () => {
      assert.match(await quorate(78, init), /no config was written.*--option passwordFile=/s);
    });
    const adopted = await quorate(0, `${init} --option passwordFile=/etc/mongod.login`);
    assert.match(adopted, /lists the 3 members .* without 1 non-voter/);
    editConfig(`${lab.dir}/quorate.yaml`, (service) => service.policy = { ...policy, deadAfter: "3s" });
    await quorate(0, "apply");

    await test.step("maintain does not rely on a locked secondary", async () => {
      await lab.must("n3", onMember('client.admin.command("fsync", lock=True)'));
      try {
        assert.match(await quorate(3, "maintain n2"), /needs the vote of n3/);
        await lab.must("n1", write("locked"));
        assert.match(await quorate(0, "status"), /1 unproven/);
      } finally {
        await lab.must("n3", onMember('client.admin.command("fsyncUnlock")'));
      }
    });
    await test.step("a wiped member returns with its attributes", async () => {
      await lab.must("n3", WIPE);
      await quorate(0, "apply");
      assert.equal(await lab.must("n1", onMember(PRINT_MEMBERS)), members);
      await lab.must("n3", "test ! -e /var/lib/quorate/mongodb/attributes");
    });
    await test.step("a careless logEnd harms neither the process nor the files of the survivor", async () => {
      await lab.must("n1", write("last"));
      await lab.each(["n2", "n3"], WIPE);
      await lab.awaits("n1", onMember('assert "primary" not in client.admin.command("hello")'));
      assert.match(await quorate(3, "recover mongodb --yes-lose-writes"), /a non-voter that is not fenced/);
      editConfig(`${lab.dir}/quorate.yaml`, (_, all) => all.nodes.n4 = { host: lab.hosts[3]?.address });
      const file = `${lab.dir}/mongodb.ts`;
      const source = Deno.readTextFileSync(file);
      const careless = "logEnd: sh`kill $(cat mongod.lock); rm /var/lib/mongodb/WiredTiger && echo 7 7007`,";
      Deno.writeTextFileSync(file, source.replace(/logEnd: .*/, () => careless));
      const output = await quorate(0, "recover mongodb --dry-run").finally(() =>
        Deno.writeTextFileSync(file, source)
      );
      assert.match(output, /index 7007/);
      await lab.must(
        "n1",
        `test -e /var/lib/mongodb/WiredTiger && ! ls /var/tmp/quorate-* && ${onMember(PRINT_KEYS)}`,
      );
    });
    await test.step("recover keeps the documents and the login", async () => {
      assert.match(
        await quorate(0, "recover mongodb --yes-lose-writes"),
        /read a copy of the data on n1.*fence n4/s,
      );
      for (const host of THREE) assert.match(await lab.must(host, onMember(PRINT_KEYS)), /first last locked/);
    });
    assert.equal((await lab.exec(["grep", "-r", PASSWORD, `${lab.dir}/state`])).code, 1);
  },
);

furtherTest("the MongoDB example passes check --on under a writing client", async () => {
  await using lab = await mongodbLab("short-mongodb");
  const hosts = lab.hosts.map(({ address }) => `root@${address}`).join();
  const output = await operatorOf(lab)(
    0,
    `check mongodb.ts --on ${hosts} --yes-destroy-data`,
    ...[
      "--write",
      "echo $key | mongoimport --host rs0/$address -d test -c keys --type csv -f _id --stopOnError",
    ],
    ...["--read", "mongoexport -d test -c keys --readPreference secondaryPreferred"],
  );
  assert.match(output, /passed 19 scenarios.*none was lost/s);
});
