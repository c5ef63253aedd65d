/**
 * Removes one thing that Quorate needs in order to query a healthy, idle cluster, and checks what Quorate
 * says and does.
 *
 * @module
 */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { editConfig, type Managed, THREE } from "./managed.ts";

export interface Blinding {
  /**
   * Shell text that breaks Quorate's access on a host, and shell text that restores it. The running member
   * notices neither.
   */
  readonly onHost?: readonly [take: string, giveBack: string];
  /** Makes the config wrong about these hosts. */
  readonly inConfig?: (hosts: readonly string[]) => Parameters<typeof editConfig>[1];
  /** What Quorate has to report if all members are affected. */
  readonly names: RegExp;
  /** The config has one value for all members, so the fault always affects all of them. */
  readonly isForAll?: true;
}

/** Edits a file with a `sed` script. */
export const edited = (file: string, script: string): readonly [string, string] => [
  `cp ${file} /root/kept && sed -i '${script}' ${file} && ! cmp -s ${file} /root/kept`,
  `cat /root/kept >${file}`,
];

export const withoutTool = (name: string): readonly [string, string] => [
  `while tool=$(sh -c 'command -v ${name}'); do mv $tool $tool.away && echo $tool || exit; done >/root/tools`,
  "for tool in $(cat /root/tools); do mv $tool.away $tool; done",
];

/** Sets the hosts' addresses in the config to an unused address of the lab's network. */
export const wrongAddress: NonNullable<Blinding["inConfig"]> = (hosts) => (_, { nodes }) => {
  for (const host of hosts) nodes[host].address = nodes[host].host.replace(/\d+$/, "1$&");
};

/**
 * Sets a wrong client port in the config. It also turns `configureMembers` off, because the port would
 * otherwise be a request for a change.
 */
export const wrongClientPort: NonNullable<Blinding["inConfig"]> = (hosts) => (service) => {
  service.options.configureMembers = false;
  service.nodeOptions = Object.fromEntries(hosts.map((host) => [host, { clientPort: 4999 }]));
};

/** A policy under which a member that looked stalled or dead would be restarted at once. */
const IMPATIENT = { restartAfter: "1s", deadAfter: "0s", deadline: "15s" };
const QUORUM_LOST = 4;
const BAD_INPUT = [64, 78];

/** `-- --only=login,CA` chooses among the steps. */
const only = Deno.args.find((arg) => arg.startsWith("--only="))?.slice("--only=".length).split(",");
const isLeftOut = (name: string): boolean => only !== undefined && !only.includes(name);

/** `options` are the correct options, with which Quorate can query the cluster on n1 to n3. */
export async function playBlindings(
  test: Deno.TestContext,
  site: Managed,
  options: object,
  blindings: Readonly<Record<string, Blinding>>,
): Promise<void> {
  for (const [thing, { onHost, inConfig, names, isForAll }] of Object.entries(blindings)) {
    for (const hosts of isForAll ? [THREE] : [THREE, ["n1"]]) {
      const fn = async (): Promise<void> => {
        const config = site.config(THREE, { options, policy: IMPATIENT });
        if (inConfig !== undefined) editConfig(config, inConfig(hosts));
        try {
          if (onHost !== undefined) await site.lab.each(hosts, onHost[0]);
          const reports = await mustDoNoHarm(site, config);
          if (hosts === THREE) assert.match(reports, names);
        } finally {
          if (onHost !== undefined) await site.lab.each(hosts, onHost[1]);
        }
      };
      await test.step({ name: `without the ${thing} of ${hosts.join(", ")}`, fn, ignore: isLeftOut(thing) });
    }
  }
  await test.step("a real loss of the majority is still recognized", () => mustSeeLoss(site, options));
}

const processesOf = (site: Managed): Promise<readonly string[]> =>
  Promise.all(
    THREE.map((host) => site.lab.must(host, `systemctl show -p MainPID,ActiveState ${site.unitOn(host)}`)),
  );

/** Runs Quorate's commands, and asserts that they do no harm. Returns their output on one line. */
async function mustDoNoHarm(site: Managed, config: string): Promise<string> {
  const before = await processesOf(site);
  const destructive = [
    `recover ${site.service} --from n1 --yes-lose-writes`,
    `restore ${site.service} --yes-lose-writes`,
  ];
  let reports = "";
  // The first `apply` starts the restart timers, and the second `apply` would act on them.
  for (const line of ["apply", "audit", "status --check", ...destructive, "apply"]) {
    const [command = "", ...args] = line.split(" ");
    const { code, out, err } = await site.quorate(config, command, ...args);
    const text = (out + err).replaceAll(/\s+/g, " ");
    const ran = `${line} exited with ${code}:\n${out}${err}`;
    assert.deepEqual(await processesOf(site), before, `a member was stopped; ${ran}`);
    assert.ok(![QUORUM_LOST, ...BAD_INPUT].includes(code), ran);
    if (destructive.includes(line)) assert.notEqual(code, 0, ran);
    // Ignore the audit's rows, which are predictions about future failures.
    const aboutNow = command === "audit" ? text.replace(/A process crashes:.*\(details: -v\)/, " ") : text;
    assert.doesNotMatch(aboutNow, /quorum (is )?lost|lost (its|the) quorum|has no quorum/i, ran);
    assert.doesNotMatch(aboutNow, /quorate (recover|restore|rebuild|forget)\b/, ran);
    assert.doesNotMatch(text, /quorum would be lost|cannot reach each other/, ran);
    reports += text;
  }
  return reports;
}

/**
 * Asserts that Quorate recognizes a real loss of the quorum. The surviving follower must give the proof that
 * `recover` needs, even after its own restart.
 */
async function mustSeeLoss(site: Managed, options: object): Promise<void> {
  const config = site.config(THREE, { options });
  const status = await site.prints(config, 0, "status");
  assert.match(status, /3 of 3 voters healthy/);
  const survivor = /^ +n1 .*\bleader\b/m.test(status) ? "n2" : "n1";
  const gone = THREE.filter((host) => host !== survivor);
  await Promise.all(gone.map((host) => site.lab.kill(host)));
  const remaining = site.config([survivor], { options });
  const args = [site.service, "--dry-run", ...gone.flatMap((host) => ["--gone", host])];
  for (const action of [":", `systemctl restart --no-block ${site.unitOn(survivor)}`]) {
    const pid = () => site.lab.must(survivor, `systemctl show -p MainPID --value ${site.unitOn(survivor)}`);
    const former = action === ":" ? "0" : await pid();
    await site.lab.must(survivor, action);
    await until("the survivor runs", async () => !["0", former].includes(await pid()), 120_000);
    let last = "";
    await until("the quorum is reported as lost, and `recover` has a plan", async () => {
      const status = await site.quorate(config, "status", "--check");
      const plan = status.code === QUORUM_LOST
        ? await site.quorate(remaining, "recover", ...args)
        : undefined;
      last = [status.out, plan?.out, plan?.err].join("\n");
      return plan?.code === 0;
    }, 60_000).catch((cause) => assert.fail(`${cause}\n${last}`));
  }
}
