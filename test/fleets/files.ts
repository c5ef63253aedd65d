/**
 * Reads the folder of a set-up in test/fleets, and installs its files on the hosts.
 *
 * In those files and in `fleet.yaml`, `@NAME@` stands for the host's name, `@NUMBER@` for the number in that
 * name, `@ADDRESS@` for its address, and `@ADDRESS1@` for the address of the first host.
 *
 * @module
 */
import { parse } from "yaml";
import type { Runtime } from "../hosts/containers.ts";
import type { Lab } from "../hosts/mod.ts";
import type { Adoption, Theirs } from "../lab/adopt_kit.ts";

/** The keys of `fleet.yaml` that all services share. */
export interface Fleet {
  /** A description of the tool or guide that this set-up imitates. */
  readonly way: string;
  /** The name of the unit. Like the data directory, it may contain `@NAME@`. */
  readonly unit: string;
  readonly dataDir: string;
  /** The address or name by which the other members reach a host. @default "@ADDRESS@" */
  readonly at?: string;
  /** Shell text that runs on the management side first. */
  readonly network?: string;
  /** Shell text that runs on each host before its files are written. */
  readonly prepare?: string;
  /** Shell text that runs on each host after `init`, to follow the advice of `init`. */
  readonly noted?: string;
  /** The service runs in a container of this runtime, and the hosts do not have its binaries (test/hosts/containers.ts). */
  readonly container?: Runtime;
  /** Shell text that crashes a member, and waits until it is down. @default its unit is killed and stopped */
  readonly crash?: string;
  /** The value of a variable that etcd must get, and that no command line may show. */
  readonly secret?: string;
  /**
   * The traps that `audit --from` must find before the adoption, in alphabetical order. If omitted, the traps
   * are not compared.
   */
  readonly traps?: readonly string[];
  /** If set, Quorate can only observe the cluster, for a reason that matches this regular expression. */
  readonly readOnly?: string;
  /** Quorate refuses to change the members of this set-up. The test ends with that refusal and a backup. */
  readonly fixedMembers?: boolean;
  /** The test ends with a backup, a recovery and a restore. */
  readonly disasters?: boolean;
}

/** A cluster that waits to be started on the first three of five hosts. */
export interface SetUp {
  readonly site: Theirs;
  /** Starts the cluster, and writes the data that must still exist at the end of the test. */
  readonly begin: () => Promise<void>;
  /** The expected result of the first `plan` and `apply`. */
  readonly adoption: Adoption;
  /** Edits the config as `init` has advised. */
  readonly follow?: () => Promise<void>;
}

export const folder = new URL("./", import.meta.url);

/** Reads the `fleet.yaml` of a set-up. These files are part of the tests, so their shape is not validated. */
export function readFleet(name: string): ReturnType<typeof parse> {
  return parse(Deno.readTextFileSync(new URL(`${name}/fleet.yaml`, folder)));
}

/** Each file of a set-up by its path on a host. */
function filesOf(name: string, under = "root"): readonly (readonly [path: string, text: string])[] {
  const dir = new URL(`${name}/${under}/`, folder);
  return [...Deno.readDirSync(dir)].flatMap((entry) =>
    entry.isDirectory ? filesOf(name, `${under}/${entry.name}`) : [
      [
        `${under.slice("root".length)}/${entry.name}`,
        Deno.readTextFileSync(new URL(entry.name, dir)),
      ] as const,
    ]
  );
}

/** Replaces the placeholders in `text` with the values for this host. */
export function filled(text: string, host: string, lab: Lab): string {
  return text.replaceAll("@NAME@", host).replaceAll("@NUMBER@", host.slice(1))
    .replaceAll("@ADDRESS@", lab.address(host))
    .replace(/@ADDRESS(\d)@/g, (_, number) => lab.address(`n${number}`));
}

/** Runs shell text on the management node, in the operator's folder. */
async function managed(lab: Lab, script: string): Promise<void> {
  const { code, stderr } = await lab.exec(["env", "-C", lab.dir, "sh", "-ec", script]);
  if (code !== 0) throw new Error(`${script}: ${stderr}`);
}

/**
 * Sets up the network of the set-up, so that the hosts reach each other and SSH reaches them at their
 * addresses.
 */
export async function connect(site: Theirs, { network = ":" }: Fleet): Promise<void> {
  const { lab } = site;
  await managed(lab, network);
  // Add each host's other address to known_hosts, because the host key is the same.
  const names = lab.hosts.map(({ name }) => `sed -i 's/^${name},/&${site.address(name)},/' known_hosts`);
  await managed(lab, names.join("\n"));
}

/**
 * Writes a set-up's files to each host, and gives the data directory to `owner`. `more` fills in additional
 * placeholders.
 */
export async function write(
  lab: Lab,
  name: string,
  { prepare = ":", dataDir }: Fleet,
  owner: string,
  more: (text: string) => string = (text) => text,
): Promise<void> {
  await Promise.all(lab.hosts.map(async (host) => {
    await lab.must(
      host.name,
      `set -e\n${filled(prepare, host.name, lab)}\ndir=${
        filled(dataDir, host.name, lab)
      }; [ -e $dir ] || install -d -m 700 -o ${owner} -g ${owner} $dir`,
    );
    for (const [path, text] of filesOf(name)) {
      await lab.must(host.name, `mkdir -p '${path.replace(/\/[^/]*$/, "")}' && cat >'${path}'`, {
        stdin: more(filled(text, host.name, lab)),
      });
    }
    await lab.must(host.name, "systemctl daemon-reload");
  }));
}
