/** `quorate check --on` with the example plugin: its refusals, the mistakes that only hosts can show, and its clean-up. */
import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { until } from "../hosts/mod.ts";
import { metadHosts } from "../conformance/adapters/metad.ts";
import { editConfig, type Managed, THREE } from "./managed.ts";
import { furtherTest, releaseTest } from "./scope.ts";

const EXAMPLE = fileURLToPath(new URL("../../examples/metad", import.meta.url));
const PLUGIN = `${EXAMPLE}/metad.ts`;
const HOSTS = [...THREE, "n4"];
const ON = ["--on", HOSTS.join(","), "--yes-destroy-data"];
const CLIENT = [
  "--write",
  "metad ctl http://$address:7400 put $key $key",
  "--read",
  "metad ctl http://$address:7400 get $key",
];
const DATA = "/var/lib/metad/data";
const WAIT_MS = 1_800_000;

type Edit = readonly [file: string, right: string | RegExp, wrong: string];
const WRONG_FILE: Edit = ["metad.ts", '[ -e "$1" ] ||', '[ -e "$1/misspelt" ] ||'];

/** The files, owners, modes, contents, units and processes that a check could change. */
const stateOf = ({ lab }: Managed): Promise<readonly string[]> =>
  lab.each(
    HOSTS,
    `find /etc/default /etc/systemd /run/systemd/system /var/lib/metad /var/lib/quorate -printf '%p %u %m\\n' -type f -exec md5sum {} + 2>&1 | sort
    systemctl is-active metad; pgrep -x metad; true`,
  );

/** Checks the example with these edits, and returns the output. The hosts must be as before afterwards. */
async function checked(
  site: Managed,
  code: number,
  edits: readonly Edit[],
  ...flags: readonly string[]
): Promise<string> {
  const folder = edits.length === 0 ? EXAMPLE : `${site.lab.dir}/${crypto.randomUUID()}`;
  if (edits.length > 0) cpSync(EXAMPLE, folder, { recursive: true });
  for (const [file, right, wrong] of edits) {
    const text = Deno.readTextFileSync(`${folder}/${file}`);
    const edited = text.replace(right, () => wrong);
    assert.notEqual(edited, text);
    Deno.writeTextFileSync(`${folder}/${file}`, edited);
  }
  const config = editConfig(site.config(THREE), (service) => service.plugin = `${folder}/metad.ts`);
  const before = await stateOf(site);
  const output = await site.prints(config, code, "check", `${folder}/metad.ts`, ...flags);
  if (Deno.args.includes("--verbose")) console.log(output);
  assert.deepEqual(await stateOf(site), before);
  return output;
}

/** Four empty hosts. n1 has files of an operator, which the check edits or must leave alone. */
async function emptyHosts(): Promise<Managed> {
  const site = await metadHosts("check-on", 4);
  await site.lab.must(
    "n1",
    `install -d -o metad -m 750 ${DATA} && echo kept >${DATA}.other && systemctl -q enable metad &&
    echo '# mine' | tee /etc/default/metad >/etc/default/metad.quorate-20200101T000000Z`,
  );
  return site;
}

releaseTest("check --on changes only hosts that are proven empty, and restores them", async (test) => {
  await using site = await emptyHosts();
  const { lab } = site;
  const start = async (until: RegExp) => {
    const running = site.start(site.config(THREE), "check", PLUGIN, ...ON, "--only", "add");
    await running.says(until, WAIT_MS);
    return running;
  };

  await test.step("nothing starts without a confirmation", async () => {
    assert.match(await checked(site, 64, [], ...ON.slice(0, 2)), /add --yes-destroy-data/);
  });

  await test.step("data, a latch and a process are refused, although the plugin finds nothing", async () => {
    await lab.must("n1", `echo precious >${DATA}/.hidden`);
    await lab.must(
      "n2",
      `mkdir -p /var/lib/quorate/real && echo dataPath=${DATA} >/var/lib/quorate/real/latch`,
    );
    await lab.must(
      "n3",
      "cp /bin/sleep /root/metad && systemd-run -q -p Type=exec -u stray /root/metad 1000",
    );
    await lab.must(
      "n4",
      "mkdir /srv/real && echo precious >/srv/real/identity && echo METAD_DATA=/srv/real >/etc/default/metad",
    );
    const output = await checked(site, 3, [WRONG_FILE], ...ON);
    assert.match(
      output,
      /n1 .* it has \.hidden\n +n2 .*real\/latch records a member.*\n +n3 +metad runs as.*\n +n4 .*\/srv\/real\/identity may be data/,
    );
  });
  await lab.must("n1", `rm ${DATA}/.hidden`);
  await lab.must("n2", "rm -r /var/lib/quorate");
  await lab.must("n3", "systemctl stop stray");
  await lab.must("n4", "rm -r /srv/real /etc/default/metad");

  await test.step("a host that cannot be reached is not empty", async () => {
    await lab.cutManagement("n4");
    const output = await checked(site, 3, [], ...ON).finally(() => lab.heal("n4"));
    assert.match(output, /not proven empty.*\n +n4 /);
  });

  await test.step("SIGINT during a change ends with clean hosts", async () => {
    const before = await stateOf(site);
    const running = await start(/bootstrap +passed/);
    await until(
      "n4 is configured",
      async () => (await lab.on("n4", "test -e /etc/default/metad")).code === 0,
      WAIT_MS,
    );
    running.kill("SIGINT");
    assert.equal((await running.exited).code, 130);
    assert.deepEqual(await stateOf(site), before);
  });

  await test.step("after SIGKILL, only --clean-up touches the hosts, and it keeps the data", async () => {
    const before = await stateOf(site);
    const config = site.config(THREE);
    const running = await start(/bootstrap +passed/);
    assert.match(
      await site.prints(config, 3, "check", PLUGIN, ...ON, "--clean-up"),
      /a check is using this host/,
    );
    running.kill("SIGKILL");
    await running.exited;
    assert.match(await site.prints(config, 3, "check", PLUGIN, ...ON), /repeat this command with --clean-up/);
    const answers = await site.prints(config, 0, "check", PLUGIN, "--on", "n2", "--answers");
    assert.match(
      answers,
      /ask status: exit code 0\n +stdout +\{.*read returns.*role: "voter".*readPeers returns/s,
    );

    await lab.must("n3", `mkdir /var/lib/quorate/real && echo dataPath=${DATA} >/var/lib/quorate/real/latch`);
    assert.match(
      await site.prints(config, 1, "check", PLUGIN, ...ON, "--clean-up"),
      /cannot clean up n3: .*records a member/,
    );
    await lab.must(
      "n3",
      `systemctl is-active metad && test -e ${DATA}/identity && rm -r /var/lib/quorate/real`,
    );
    assert.match(
      await site.prints(config, 0, "check", PLUGIN, ...ON, "--clean-up"),
      /n3: kept \/var\/lib\/metad\/data\.kept-/,
    );
    await lab.each(THREE, `test -s ${DATA}.kept-*/identity`);
    await lab.each(HOSTS, `rm -rf ${DATA}.kept-* /etc/default/metad.kept-*; rmdir /var/lib/metad; true`);
    assert.deepEqual(await stateOf(site), before);
  });
});

const MISTAKES: readonly (readonly [name: string, edit: Edit, only: string, code: number, output: RegExp])[] =
  [
    [
      "a misspelt disk function",
      ["metad.ts", "ask disk 0 metad_disk_id", "ask disk 0 readdisk"],
      "bootstrap",
      3,
      /ask disk: exit code 127\n.*readdisk: .*not found/,
    ],
    [
      "data that configureNew creates",
      ["playbook.ts", "${cluster}`", "${cluster} && echo 1 2 >${c.options.dataDir}/identity`"],
      "add",
      1,
      /add +not run.*the step configure\S+ declares.*data\.state is present, but should be empty/s,
    ],
    [
      "a wrong file name in the disk function",
      WRONG_FILE,
      "bootstrap",
      1,
      /bootstrap failed.*the directory holds identity.*ask disk: exit code 1\n/s,
    ],
    [
      "no askPeers",
      ["metad.ts", /askPeers:.*?readPeers,/s, ""],
      "replaceDead",
      1,
      /replaceDead failed\n +error .* is down: add `askPeers`/,
    ],
    [
      "a command that removes the wrong member",
      [
        "playbook.ts",
        "remove ${m.id}",
        "remove ${healthyMembers(c.seen).find((one) => one.id !== m.id && !one.leader)?.id ?? m.id}",
      ],
      "replace",
      1,
      /the step remove:n\d declares.*n\d is missing from the member list/s,
    ],
  ];

furtherTest("check --on finds the mistakes that need hosts", async (test) => {
  await using site = await emptyHosts();
  for (const [name, edit, only, code, output] of MISTAKES) {
    await test.step(
      name,
      async () => assert.match(await checked(site, code, [edit], ...ON, "--only", only), output),
    );
  }
});

furtherTest("the example with learners passes each scenario of check --on", async () => {
  await using site = await emptyHosts();
  const before = await stateOf(site);
  // Start the command directly, because all scenarios together take longer than the timeout of `checked`.
  await using running = site.start(site.config(THREE), "check", PLUGIN, ...ON, ...CLIENT);
  await running.says(/passed 16 scenarios/, WAIT_MS);
  const { code, stdout, stderr } = await running.exited;
  if (Deno.args.includes("--verbose")) console.log(stdout + stderr);
  assert.equal(code, 0, stdout + stderr);
  assert.match(stdout + stderr, /recover +skipped [^\n]*no `survey`/);
  assert.deepEqual(await stateOf(site), before);
});
