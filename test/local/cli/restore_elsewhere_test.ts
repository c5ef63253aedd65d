/**
 * `restore` with a config that has none of the recorded cluster's hosts: its question, its one refusal, its default
 * snapshot, and what it leaves behind. No host answers, so every run ends with a refusal.
 */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { gunzipSync } from "node:zlib";
import { Encrypter, generateIdentity, identityToRecipient } from "age-encryption";
import { runLine } from "../../../src/cli/main.ts";
import { compressed } from "../../../src/features/backup/compression.ts";
import { backupName, manifestText } from "../../../src/features/backup/manifest.ts";
import { ownerRecord } from "../../../src/manager/own_state/owner.ts";
import { fileStore } from "../../../src/state/store.ts";
import { emptyFolder, type Ran } from "../../files/cli/run.ts";
import { aroundNobody, piped } from "../../unit/cli/around.ts";

/** A snapshot of a cluster whose only member is on localhost. */
const snapshot = gunzipSync(
  await Deno.readFile(new URL("../../unit/etcd/snapshots/3.5.30-71.gz", import.meta.url)),
);
const packed = async (): Promise<Uint8Array> =>
  Buffer.concat(await Array.fromAsync(compressed(ReadableStream.from([snapshot]))));
const identity = await generateIdentity();
const recipient = await identityToRecipient(identity);
const digestOf = (data: Uint8Array): { bytes: number; sha256: string } => ({
  bytes: data.length,
  sha256: createHash("sha256").update(data).digest("hex"),
});

/** A manager that has recorded the cluster `present` on localhost, and whose config now has only another host. */
class Manager {
  constructor(readonly dir: string) {}

  static async in(dir: string, appliedAs = "quorate.yaml"): Promise<Manager> {
    await Deno.writeTextFile(`${dir}/key`, identity);
    await Deno.writeTextFile(`${dir}/${appliedAs}`, "");
    await Deno.writeTextFile(
      `${dir}/quorate.yaml`,
      `{ version: 1, ssh: { user: nobody, port: 1 }, nodes: { s1: { host: 127.0.0.2 } }, services: { kv: {
        plugin: etcd, members: [s1], policy: { backup: { dir: ${dir}/backups, copyTo: [${dir}/vault] } } } } }`,
    );
    await Deno.mkdir(`${dir}/vault/kv`, { recursive: true });
    await Deno.writeTextFile(`${dir}/vault/.quorate-copies`, "");
    const hosts = [{
      name: "n1",
      endpoint: "localhost:1",
      address: "localhost",
      peerUrls: ["http://localhost:2380"],
    }];
    await ownerRecord(`${dir}/state`, "kv").write({
      config: `${dir}/${appliedAs}`,
      clusterId: "present",
      hosts,
    });
    await fileStore(`${dir}/state`, "kv").writeMemory({
      attempts: {},
      clusterId: "present",
      former: ["old"],
    });
    const manager = new Manager(dir);
    await manager.storeCopy("present", 2);
    return manager;
  }

  async storeCopy(clusterId: string, day: number): Promise<string> {
    const encrypter = new Encrypter();
    encrypter.addRecipient(recipient);
    const stored = await encrypter.encrypt(await packed());
    const name = backupName(false, Date.UTC(2026, 0, day));
    const copy = { suffix: ".snapshot.zst.age", ...digestOf(stored) };
    const about = { service: "kv", plugin: "etcd", clusterId, node: "n1", verified: true, recovered: true };
    await Deno.writeFile(`${this.dir}/vault/kv/${name}${copy.suffix}`, stored);
    await Deno.writeTextFile(
      `${this.dir}/vault/kv/${name}.json`,
      manifestText({ format: 1, name, ...about, ...digestOf(snapshot), copy }),
    );
    return name;
  }

  /** Runs `restore` on a terminal. The questions are part of `err`. */
  async restore(flags: string, ...answers: string[]): Promise<Omit<Ran, "out">> {
    let err = "";
    const stream = piped((text) => err += text);
    const env = { HOME: this.dir, QUORATE_STATE: `${this.dir}/state` };
    const ask = (question: string): string => {
      err += `${question}\n`;
      return answers.shift() ?? assert.fail(err);
    };
    const args = ["restore", "kv", "-c", `${this.dir}/quorate.yaml`, ...flags.split(" ").filter(Boolean)];
    const code = await runLine(args, { ...aroundNobody(stream, stream, this.dir, env), ask });
    assert.deepEqual(answers, [], err);
    return { code, err };
  }

  /** The snapshots, downloads and histories of the recorded cluster. */
  leftovers(): readonly string[] {
    const namesIn = (folder: string): readonly string[] =>
      [...Deno.readDirSync(folder)].map(({ name }) => name);
    return [...namesIn(this.dir), ...namesIn(`${this.dir}/state`)].filter((name) =>
      /backups|snapshots|download|history/.test(name)
    );
  }
}

const QUESTION = /gone for good, or is this a test\?/;

emptyFolder.test("one refusal names --identity, --foreign, and each --gone with its condition", async ({ dir }) => {
  const { code, err } = await (await Manager.in(dir)).restore("");
  assert.equal(code, 3);
  assert.match(
    err,
    /--identity.*--foreign.*If they are gone for good, add --gone localhost.*gone for good.*--gone s1/s,
  );
});

emptyFolder.test("the question has no default, and needs the addresses to give hosts up", async ({ dir }) => {
  const manager = await Manager.in(dir);
  for (const answers of [[""], ["yes", "gone", "n1"], ["localhost 127.0.0.2", ""]]) {
    const { code, err } = await manager.restore("--identity key", ...answers);
    assert.match(err, QUESTION);
    assert.match(err, /not confirmed, nothing was changed/);
    assert.equal(code, 1);
  }
});

emptyFolder.test("either answer stands for --foreign, and only a test gets another state directory", async ({ dir }) => {
  const manager = await Manager.in(dir);
  const hasCopy = (): boolean =>
    [...Deno.readDirSync(`${dir}/state`)].some(({ name }) => name === "clusters");
  for (const answer of ["localhost", "test"]) {
    const { err } = await manager.restore("--identity key", answer);
    assert.match(err, /s1 cannot be asked/);
    assert.doesNotMatch(err, /--foreign/);
    assert.equal(hasCopy(), answer === "test");
  }
});

emptyFolder.test("hosts cannot be given up at the prompt while another config file has them", async ({ dir }) => {
  const manager = await Manager.in(dir, "production.yaml");
  const { code, err } = await manager.restore("--identity key", "localhost", "");
  assert.match(err, /not offered, because \S+production\.yaml/);
  assert.equal(code, 1);
  await Deno.remove(`${dir}/production.yaml`);
  assert.match((await manager.restore("--identity key", "localhost")).err, /s1 cannot be asked/);
});

emptyFolder.test("with flags nothing is asked, and a refused or dry run leaves no download or history", async ({ dir }) => {
  const manager = await Manager.in(dir);
  await Deno.mkdir(`${dir}/state/download-0f`);
  await Deno.writeTextFile(`${dir}/state/download-0f/of-a-killed-restore`, "");
  for (const flags of ["--gone localhost", "--yes-lose-writes", "--dry-run", "--gone localhost --dry-run"]) {
    const { code, err } = await manager.restore(`--identity key --foreign ${flags}`);
    assert.match(err, /using the copy/);
    assert.equal(code, 3, err);
    assert.deepEqual(manager.leftovers(), []);
  }
  assert.equal((await manager.restore("--identity key --foreign --no-input")).code, 64);
  assert.match((await manager.restore("--identity key --gone localhost")).err, /add --foreign/);
});

emptyFolder.test("a replaced cluster's later backup is not the default, but can be chosen", async ({ dir }) => {
  const manager = await Manager.in(dir);
  const later = await manager.storeCopy("old", 3);
  const flags = "--identity key --foreign --dry-run";
  assert.match((await manager.restore(flags)).err, /using the copy \S+backup-20260102/);
  assert.match(
    (await manager.restore(`${flags} --snapshot ${later}`)).err,
    /using the copy \S+backup-20260103/,
  );
});

emptyFolder.test("restore warns that the age of a replaced cluster's backup understates the loss", async ({ dir }) => {
  const manager = await Manager.in(dir);
  const flags = "--identity key --foreign --gone localhost --dry-run";
  assert.doesNotMatch((await manager.restore(flags)).err, /has replaced/);
  await Deno.remove(`${dir}/vault/kv/${backupName(false, Date.UTC(2026, 0, 2))}.json`);
  await manager.storeCopy("old", 3);
  const { err } = await manager.restore(flags);
  assert.match(err, /using the copy \S+backup-20260103/);
  assert.match(
    err,
    /of cluster old, which a recovery has replaced\. It lacks every write since that recovery/,
  );
});
