/** The questions of `init --unattended` for each plugin. Spares and copies over SSH need hosts: see test/exe. */
import assert from "node:assert/strict";
import { decrypted, encrypted } from "../../../src/features/backup/encryption.ts";
import { readFrom } from "../../../src/cli/from_hosts.ts";
import type { UnattendedFlags } from "../../../src/cli/unattended/flags.ts";
import { Interview } from "../../../src/cli/unattended/interview.ts";
import { askAll } from "../../../src/cli/unattended/questions.ts";
import { nextCommands, writeFiles } from "../../../src/cli/unattended/write_config.ts";
import { aroundNobody, cliOf, piped } from "../../unit/cli/around.ts";
import { emptyFolder } from "./run.ts";

const adopted = (name: string): string =>
  Deno.readTextFileSync(new URL(`../../golden/adopt/${name}/config.txt`, import.meta.url)).split(
    "\n---- ",
  )[0] ?? "";

/** Runs the interview, in which the operator types `lines` and then closes the input. */
async function interviewed(
  dir: string,
  cluster: string,
  lines: readonly string[],
  flags: UnattendedFlags = {},
) {
  await Deno.mkdir(`${dir}/share`, { recursive: true });
  await Deno.writeTextFile(`${dir}/share/.quorate-copies`, "");
  const left = [...lines];
  const errors: string[] = [];
  const around = aroundNobody(piped(() => {}), piped((text) => errors.push(text)), dir, { HOME: dir });
  const interview = new Interview(
    cliOf({ ...around, ask: () => left.shift() ?? null }),
    { quiet: false, color: "never", noInput: false, state: `${dir}/state`, metrics: "none", ...flags },
    adopted(cluster),
    "quorate.yaml",
  );
  const { key, notes } = await askAll(interview, {
    fleet: () => assert.fail("no host is needed"),
    read: readFrom,
  });
  assert.deepEqual(left, []);
  return { interview, key, notes, errors, ...interview.config() };
}

emptyFolder.test("each plugin gets the protections that it supports, and keeps its comments", async ({ dir }) => {
  for (const cluster of ["package", "zk-tarball", "ceph-mon"]) {
    const lines = [
      "none",
      `${dir}/share`,
      "",
      "",
      "http://am:9093/api/v2/alerts",
      "Sat 02:00-05:00",
      "",
      "7d",
    ];
    const { service: { policy, plugin }, text } = await interviewed(dir, cluster, lines);
    assert.deepEqual(
      [
        policy.backup && [policy.backup.everyMs, policy.backup.encryptTo?.length],
        policy.reboot,
        policy.drill?.identity,
      ],
      [[21_600_000, 1], { window: "Sat 02:00-05:00" }, `${dir}/quorate-${plugin.name}.key`],
    );
    assert.equal(policy.defrag?.compact, cluster === "package" ? false : undefined);
    assert.match(text, /^ {2}format: alertmanager$/m);
    assert.deepEqual(text.match(/# .*/g), adopted(cluster).match(/# .*/g));
  }
});

emptyFolder.test("a wrong answer is explained without its secret, and asked for again", async ({ dir }) => {
  const { errors, config } = await interviewed(dir, "package", [
    ...["a@b@:", "", "none"],
    ...["backups", `${dir}/missing`, `${dir}/share`],
    ...["AGE-SECRET-KEY-1S3CR3T", `age1${"q".repeat(58)}`, "new", `${dir}/share`, "none"],
    ...["example.org/s3cr3t", "/nonexistent", "/bin/sh"],
    ...["Sun", ""],
    ...["n1=a", "n9=a", "n1=a, n2=b n3=1"],
    ...["1w", ""],
  ]);
  const causes = [
    /cannot read a@b@:/,
    /expected an absolute path/,
    /does not exist/,
    /that is a private key/,
    /not a valid age public key/,
    /is in use/,
    /http or https URL/,
    /\/nonexistent does not exist/,
    /two different times/,
    /zone of n2, n3/,
    /one of n1, n2, n3/,
    /write 7d/,
  ];
  assert.equal(errors.length, causes.length, errors.join(""));
  causes.forEach((cause, at) => assert.match(errors[at] ?? "", cause));
  assert.doesNotMatch(errors.join(), /s3cr3t/i);
  assert.deepEqual(config.nodes.map(({ labels }) => labels["zone"]), ["a", "b", "1"]);
  await assert.rejects(interviewed(dir, "package", ["none"]), /interrupted; nothing was written/);
});

emptyFolder.test("with all flags nothing is asked; the new key opens the copies, and only its owner can read it", async ({ dir }) => {
  const flags = {
    spare: ["none"],
    copyTo: [`${dir}/share`],
    newKey: "private",
    alert: ["https://example.org/x"],
  };
  const { interview, key, service, text } = await interviewed(dir, "package", [], flags);
  await writeFiles(interview, key);
  assert.deepEqual(
    ["private", "quorate.yaml"].map((name) => (Deno.statSync(`${dir}/${name}`).mode ?? 0) & 0o777),
    [0o600, 0o600],
  );
  assert.doesNotMatch(text, /AGE-SECRET/);
  const { encryptTo = [] } = service.policy.backup || {};
  const copy = encrypted(ReadableStream.from([Uint8Array.of(7)]), encryptTo);
  const [chunk] = await Array.fromAsync(decrypted(copy, await Deno.readTextFile(`${dir}/private`)));
  assert.deepEqual([...chunk ?? []], [7]);

  const again = await interviewed(dir, "package", [], { ...flags, newKey: "second" });
  await assert.rejects(writeFiles(again.interview, again.key), /quorate.yaml: the file exists/);
  assert.throws(() => Deno.statSync(`${dir}/second`), Deno.errors.NotFound);
  await assert.rejects(interviewed(dir, "package", [], flags), /--new-key: .* is in use/);
});

emptyFolder.test("a read-only service gets backups and alerts only, and an ignored flag is named", async ({ dir }) => {
  const flags = { spare: ["n4"], copyTo: ["none"], alert: ["/bin/sh"] };
  const { service: { spares, policy }, notes } = await interviewed(dir, "by-hand", [], flags);
  assert.deepEqual([spares, policy.defrag, policy.backup && policy.backup.everyMs], [
    undefined,
    undefined,
    21_600_000,
  ]);
  assert.deepEqual(notes.map(({ evidence }) => evidence), [
    "--spare was ignored, because the service is read-only",
  ]);
});

emptyFolder.test("--ca sets up certificate renewal, and needs a CA and a cluster with TLS", async ({ dir, run }) => {
  const withCa = (cluster: string) =>
    interviewed(dir, cluster, [], { spare: ["none"], copyTo: ["none"], alert: ["none"], ca: "pki" });
  await assert.rejects(withCa("tls"), /--ca: .*ca\.crt does not exist/);
  assert.equal((await run("ca", "init", "pki")).code, 0);
  assert.ok((await withCa("tls")).text.includes(`issue: { ca: ${dir}/pki }`));
  await assert.rejects(withCa("package"), /--ca: \S+ has no certificates that Quorate can renew/);
});

emptyFolder.test("the last lines lead to a crontab line with the config's absolute path", async ({ dir }) => {
  const declined = ["none", "none", "none", "none", "", ""];
  const { interview, key } = await interviewed(dir, "package", declined);
  const lines = nextCommands(interview, key).map((line) => line.join("").trim());
  assert.deepEqual(lines.slice(1, 3), ["quorate apply -c quorate.yaml", "quorate drill -c quorate.yaml"]);
  const crontab = lines.at(-1) ?? "";
  assert.ok(crontab.startsWith("* * * * * /"), crontab);
  assert.ok(crontab.includes(` apply --config ${dir}/quorate.yaml --state ${dir}/state `), crontab);
});
