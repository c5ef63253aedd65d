/** `plan` names all that a joining node lacks, nothing is written to such a node, and a join starts on a bare directory. */
import assert from "node:assert/strict";
import { placeOf } from "../hosts/place.ts";
import { sh } from "../hosts/process.ts";
import { Monitors } from "./ceph_kit.ts";
import { enablePasswords } from "./etcd_field_kit.ts";
import { Controllers } from "./kafka_kit.ts";
import { DATA, Site } from "./kit.ts";
import { editConfig, type Managed, THREE } from "./managed.ts";
import { furtherStep, furtherTest } from "./scope.ts";
import { OPTIONS } from "./zookeeper_field_kit.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const FOUR = [...THREE, "n4"];

/**
 * Lists every file on n4 that a join would create or change. It reads the host's own overlay layer, because
 * the lower layer is this machine's, which other tests change.
 */
const traces = ({ lab }: Managed): Promise<string> =>
  sh(`cd "$1/up" && find etc var/lib ! -path 'var/lib/systemd*' -printf '%p %T@\\n'`, [
    placeOf(lab.name).disk("n4"),
  ]);

/**
 * Asserts that `plan` and `apply` each name everything that is missing in one run, and leave n4 unchanged.
 */
async function refusesAll(site: Managed, config: string, ...missing: readonly RegExp[]): Promise<void> {
  const before = await traces(site);
  for (const command of ["plan -v", "apply -v"]) {
    const said = (await site.prints(config, 3, command)).replaceAll(/\s+/g, " ");
    for (const one of missing) assert.match(said, one, `${command} does not name ${one}: ${said}`);
  }
  assert.deepEqual([
    ...new Set((await traces(site)).split("\n")).symmetricDifference(new Set(before.split("\n"))),
  ], []);
}

/** Another program listens on this port of n4 until the result is disposed. */
async function squat({ lab }: Managed, port: number): Promise<AsyncDisposable> {
  await lab.must("n4", `systemd-run -q -u squatter python3 -m http.server ${port}`);
  await lab.awaits("n4", `ss -ltn | grep -q ':${port} '`);
  return { [Symbol.asyncDispose]: async () => void await lab.on("n4", "systemctl stop squatter") };
}

/** Moves a file of n4 away until the result is disposed. `path` is expanded by the shell. */
async function without({ lab }: Managed, path: string): Promise<AsyncDisposable> {
  const file = await lab.must("n4", `ls -d ${path} | head -n 1`);
  await lab.must("n4", `mv ${file} ${file}.away`);
  return { [Symbol.asyncDispose]: async () => void await lab.must("n4", `mv ${file}.away ${file}`) };
}

const remains = (site: Managed, file: string): Promise<string> =>
  site.lab.must("n4", `cat ${site.dataOn("n4")}.quorate-*-none-none/${file}`);

Deno.test("an etcd node joins only with its credentials, and on a bare directory", async (test) => {
  await using site = await Site.up("needs-etcd", { hosts: 4, etcd: "3.6" });
  await site.formed(THREE);
  const options = await enablePasswords(site);
  const config = site.config(FOUR, { options });

  await test.step("a missing tool, a missing ctlEnv and a port in use are named at once", async () => {
    await using _tool = await without(site, "$(command -v etcdctl)");
    await using _file = await without(site, options.ctlEnv);
    await using _port = await squat(site, 2380);
    await refusesAll(
      site,
      config,
      /n4 lacks etcdctl/,
      /missing or empty: \/root\/ctl\.env/,
      /port 2380 of n4/,
    );
  });

  await furtherStep(test, "a wrong password is named before the node becomes a learner", async () => {
    await using _file = await without(site, options.ctlEnv);
    await site.lab.must("n4", `echo ETCDCTL_USER=root:wrong >${options.ctlEnv}`);
    await refusesAll(site, config, /authentication failed/);
  });

  await test.step("a torn database without a log is set aside", async () => {
    await site.lab.must(
      "n4",
      `mkdir -p ${DATA}/member/snap && yes torn | head -c 8192 >${DATA}/member/snap/db && chown -R etcd: ${DATA}`,
    );
    await site.reaches(config, ...FOUR);
    assert.match(await remains(site, "member/snap/db"), /^torn/);
  });
});

furtherTest("a hook may supply what a node lacks, and a node still has to have it afterwards", async () => {
  await using site = await Site.up("needs-hook", { hosts: 4, etcd: "3.6" });
  await site.formed(THREE);
  const options = await enablePasswords(site);
  await site.lab.must("n4", `mv ${options.ctlEnv} /root/kept`);
  const hooked = (command: string): string => {
    const playbook = `${site.lab.dir}/hook-${crypto.randomUUID()}.ts`;
    Deno.writeTextFileSync(
      playbook,
      `import { node, nothing, run, sh, step, withHooks } from "quorate";
      import { etcdPlaybook } from "quorate/plugins/etcd";
      export default withHooks(etcdPlaybook, {
        beforeJoin: (f) => [step("supply", run(sh\`${command}\`), { on: node(f.node), effect: nothing, idempotent: true })],
      });`,
    );
    return editConfig(site.config(FOUR, { options }), (service) => service.playbook = playbook);
  };
  assert.match(await site.prints(hooked("true"), 3, "apply"), /missing or empty: \/root\/ctl\.env/);
  await site.mustBe(...THREE);
  const config = hooked(`cp /root/kept ${options.ctlEnv}`);
  assert.doesNotMatch((await site.quorate(config, "plan")).out, /missing or empty/);
  await site.reaches(config, ...FOUR);
});

furtherTest("a host without ZooKeeper gets no unit, and later joins despite a torn epoch", async () => {
  await using site = await Ensemble.up("needs-zk", 4, "dynamic", "3.8", OPTIONS);
  await site.formed(THREE);
  const config = site.config(FOUR);
  const elsewhere = editConfig(site.config(FOUR), (service) => {
    service.nodeOptions = { n4: { classPath: "/opt/none/lib/*", auth: "/root/super" } };
  });
  {
    await using _port = await squat(site, 3888);
    await refusesAll(
      site,
      elsewhere,
      /ZooKeeper is not in the class path/,
      /port 3888 of n4/,
      /\/root\/super/,
    );
  }
  await site.lab.must(
    "n4",
    `mkdir -p ${site.data}/version-2 && echo torn >${site.data}/version-2/acceptedEpoch`,
  );
  await refusesAll(site, config, /[Tt]he user zookeeper cannot write to/);
  await site.lab.must("n4", `chown -R zookeeper: ${site.data}`);
  await site.reaches(config, ...FOUR);
  assert.equal(await remains(site, "version-2/acceptedEpoch"), "torn");
});

furtherTest(
  "a host whose Kafka does not run gets no unit, and later joins despite a torn format",
  async () => {
    await using site = await Controllers.up("needs-kafka", 4, "4.4");
    await site.formed(THREE);
    const config = site.config(FOUR);
    {
      await using _jar = await without(site, "/opt/kafka/libs/kafka_2*.jar");
      await using _port = await squat(site, 9093);
      await refusesAll(site, config, /kafka-storage\.sh does not run/, /port 9093 of n4/);
    }
    await site.lab.must("n4", `mkdir -p ${site.data} && echo torn >${site.data}/bootstrap.checkpoint`);
    await refusesAll(site, config, /[Tt]he user kafka cannot write to/);
    await site.lab.must("n4", `id kafka || useradd -r kafka; chown -R kafka: ${site.data}`);
    await site.converges(config, ...FOUR);
    assert.equal(await remains(site, "bootstrap.checkpoint"), "torn");
  },
);

furtherTest("a host without a tool of Ceph is left alone, and later joins despite a torn store", async () => {
  await using site = await Monitors.up("needs-ceph", 4);
  await site.formed(THREE);
  const config = site.config(FOUR);
  const store = `${site.dataOn("n4")}/store.db`;
  {
    await using _tool = await without(site, "$(command -v monmaptool)");
    await using _port = await squat(site, 3300);
    await refusesAll(site, config, /n4 lacks monmaptool/, /port 3300 of n4/);
  }
  await site.lab.must("n4", `mkdir -p ${store} && echo torn >${store}/000004.log`);
  await site.converges(config, ...FOUR);
  assert.equal(await remains(site, "store.db/000004.log"), "torn");
});
