/**
 * What a folder of the gallery holds, and how it comes to lie on hosts.
 *
 * In files, and in texts of `fleet.yaml`, `@NAME@` is the host's name, `@NUMBER@` the number in it, `@ADDRESS@` its address, and
 * `@ADDRESS1@` that of the first host.
 *
 * @module
 */
import { parse } from "yaml";
import type { Runtime } from "../../lab/containers.ts";
import type { Lab } from "../../lab/mod.ts";
import type { Adoption, Theirs } from "../lab/adopt_kit.ts";

/** What `fleet.yaml` says of any service. */
export interface Fleet {
  /** Whose way it is, for a person. */
  readonly way: string;
  /** The unit and the data directory, with `@NAME@` where they are called after their host. */
  readonly unit: string;
  readonly dataDir: string;
  /** Where others find a host. @default "@ADDRESS@" */
  readonly at?: string;
  /** Shell text that runs on the management side first. */
  readonly network?: string;
  /** Shell text that runs on each host before its files are written. */
  readonly prepare?: string;
  /** The same on each host after `init`, which asked for it. */
  readonly noted?: string;
  /** The service runs in a container of this runtime, and the hosts do not have its binaries (lab/containers.ts). */
  readonly container?: Runtime;
  /** Shell text that lets a member crash, and waits until it has. @default its unit is killed and stopped */
  readonly crash?: string;
  /** The value of a variable that etcd must get, and that no command line may show. */
  readonly secret?: string;
  /** What `audit --from` finds before the adoption, in alphabetical order. Left out: it is not compared. */
  readonly traps?: readonly string[];
  /** Quorate can only observe it, for a reason that matches this expression. */
  readonly readOnly?: string;
  /** Quorate refuses to change its members. Its life ends with that refusal and a backup. */
  readonly fixedMembers?: boolean;
  /** Its life ends with a backup, a recovery and a restore. */
  readonly disasters?: boolean;
}

/** A cluster that waits to be started on the first three of five hosts. */
export interface SetUp {
  readonly site: Theirs;
  /** Starts it, and writes what must be there at the end. */
  readonly begin: () => Promise<void>;
  /** What the first plan and its apply do. */
  readonly adoption: Adoption;
  /** What the person changes in the config afterwards, because `init` asked for it. */
  readonly follow?: () => Promise<void>;
}

export const folder = new URL("./", import.meta.url);

/** The `fleet.yaml` of this folder. The files are ours, so their shape is not validated. */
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

/** `text` as it is on a host. */
export function filled(text: string, host: string, lab: Lab): string {
  return text.replaceAll("@NAME@", host).replaceAll("@NUMBER@", host.slice(1))
    .replaceAll("@ADDRESS@", lab.address(host))
    .replace(/@ADDRESS(\d)@/g, (_, number) => lab.address(`n${number}`));
}

/** Runs shell text on the management side, in the person's folder. */
async function managed(lab: Lab, script: string): Promise<void> {
  const { code, stderr } = await lab.exec(["env", "-C", lab.dir, "sh", "-ec", script]);
  if (code !== 0) throw new Error(`${script}: ${stderr}`);
}

/** The hosts see each other, and SSH finds them, where the set-up has them. */
export async function connect(site: Theirs, { network = ":" }: Fleet): Promise<void> {
  const { lab } = site;
  await managed(lab, network);
  // A login by another name sees the same key there.
  const names = lab.hosts.map(({ name }) => `sed -i 's/^${name},/&${site.address(name)},/' known_hosts`);
  await managed(lab, names.join("\n"));
}

/** Writes a set-up's files to each host; the data directory is its `owner`'s. `more`: what else a text is filled with. */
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
