/**
 * What tests of any service on real hosts share: a lab, Quorate as a process, and the service's driver.
 *
 * @module
 */
import assert from "node:assert/strict";
import { parse, stringify } from "yaml";
import { quorateCommand } from "../hosts/executable.ts";
import type { Lab, Running } from "../hosts/mod.ts";
import { until } from "../hosts/process.ts";
import type { Reason } from "../../src/model/problems/reason.ts";
import { type Judge, type Ran, type Serving, THREE } from "../drivers/driver.ts";
import { mustHaveRefusal } from "./refusals.ts";

/**
 * The policy for tests, without the waits that most tests do not check. The conformance suite has its own
 * policy, with stabilization. The deadline allows for a busy machine, where two Ceph changes or three rounds
 * of ZooKeeper restarts take over three minutes. Tests that switch state directories would see default backups in
 * runs that they expect to be silent, so those are left to the tests with other configs.
 */
export const policy = { stabilize: "0s", removalWindow: "0s", deadline: "8m", backup: { every: false } };

export { type Ran, THREE };

export function mustExit(ran: Ran, code: number, line: string): Ran {
  assert.equal(ran.code, code, `${line} exited with ${ran.code}:\n${ran.err}\n${ran.out}`);
  assert.doesNotMatch(ran.err + ran.out, /PRIVATE KEY-----\n/);
  return ran;
}

export interface More {
  readonly policy?: object;
  readonly options?: object;
  /** The version that all members should run. */
  readonly version?: string | undefined;
  readonly spares?: readonly string[];
}

/** The key with which an operator permits a list of fewer than three members. */
const shrinkPermission = (members: readonly string[]): object =>
  members.length === 1 || members.length === 2 ? { minMembers: members.length } : {};

/** A service's entry in a config. `options` are defaults, which `more` can override. */
export const serviceConfig = (plugin: string, members: readonly string[], options: object, more: More) => ({
  plugin,
  members,
  ...more.spares && { spares: more.spares },
  ...more.version !== undefined && { version: more.version },
  options: { ...options, ...more.options },
  policy: { ...policy, ...shrinkPermission(members), ...more.policy },
});

/** What `init --from` has written, with the operator's lines for the hosts that are no members yet. */
export interface AdoptedConfig {
  readonly nodes: Record<string, object>;
  readonly service: { readonly options?: object; readonly policy?: object; readonly existing?: boolean };
}

/** The adopted service's entry after an operator's edit, which keeps the keys that it does not name. */
function editedService({ service }: AdoptedConfig, edited: ReturnType<typeof serviceConfig>): object {
  const merged = (before: unknown, after: unknown): unknown => {
    if (!isMapping(before) || !isMapping(after)) return after;
    const changes = Object.entries(after).map(([key, value]) => [key, merged(before[key], value)]);
    return { ...before, ...Object.fromEntries(changes) };
  };
  return merged(service, edited) as object;
}

const isMapping = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** The `ssh:` of a config for this lab. */
export const sshSettings = ({ dir }: Lab): object => ({
  user: "root",
  identityFiles: [`${dir}/id_ed25519`],
  knownHosts: [`${dir}/known_hosts`],
  connectTimeout: "3s",
});

/**
 * Rewrites a config file. `change` gets its first service, and the whole document. The edit is meant as it is, so it
 * permits a short list of members, and a last comment shows that the file is not truncated.
 */
export function editConfig(path: string, change: (service: Parsed, all: Parsed) => unknown): string {
  const all = parse(Deno.readTextFileSync(path));
  const service: Parsed = Object.values(all.services)[0];
  change(service, all);
  if (service.members?.length < 3) {
    service.policy = { ...service.policy, ...shrinkPermission(service.members) };
  }
  Deno.writeTextFileSync(path, `${stringify(all)}# end\n`);
  return path;
}
type Parsed = ReturnType<typeof parse>;

/** The service's own client, which writes all the time. */
export interface Client {
  /** Waits until more writes are acknowledged. */
  goesOn(when: string): Promise<void>;
  /** Stops the client. These members must have every write that was acknowledged. */
  judged(members: readonly string[]): Promise<unknown>;
}

/** A rolling reboot of three Ceph monitors takes more than four minutes on a busy machine. */
const RUN_MS = 600_000;

/** The `env` prefix for a command that runs in this folder, which is also its HOME and holds its state. */
export function environment(home: string): string[] {
  const deno = Deno.env.get("DENO_DIR") ?? `${Deno.env.get("HOME")}/.cache/deno`;
  return ["env", "-C", home, `HOME=${home}`, `QUORATE_STATE=${home}/state`, `DENO_DIR=${deno}`];
}

/** Writes an ssh_config with which an operator whose HOME is the lab's folder can log in to the hosts. */
export function writeSshConfig({ dir }: Lab): void {
  Deno.mkdirSync(`${dir}/.ssh`, { recursive: true });
  Deno.writeTextFileSync(
    `${dir}/.ssh/config`,
    `Host *\n  User root\n  IdentityFile ${dir}/id_ed25519\n  UserKnownHostsFile ${dir}/known_hosts\n`,
  );
}

/** The executable's command line. If `home` is given, the command runs with that folder as its home. */
const commandAt = (args: readonly string[], home?: string): string[] => [
  ...home === undefined ? [] : environment(home),
  ...quorateCommand(args),
];

/** Runs the executable on the lab's management side, to its end. */
export async function runTool(lab: Lab, args: readonly string[], home?: string): Promise<Ran> {
  const { code, stdout, stderr } = await lab.exec(commandAt(args, home), { timeoutMs: RUN_MS });
  return { code, out: stdout, err: stderr };
}

/** Starts the executable. The pid is its own, so a signal reaches it. */
export const startTool = (lab: Lab, args: readonly string[], home?: string): Running =>
  lab.spawn(commandAt(args, home));

/** Hosts with one service, whose members Quorate manages. */
export abstract class Managed implements AsyncDisposable {
  abstract readonly driver: Judge;
  /** The name of the service in the config. */
  abstract readonly service: string;
  abstract readonly unit: string;
  /** The data directory. */
  abstract readonly data: string;
  /**
   * The unit on one host, for services whose units are named after their host. `dataOn` does the same for the
   * data directory.
   */
  unitOn(_host: string): string {
    return this.unit;
  }
  dataOn(_host: string): string {
    return this.data;
  }
  /**
   * Shell text that changes a host's settings so that its member would start on an empty disk, if the service
   * allows that.
   */
  opened(): string {
    return ":";
  }
  /** The file with a member's settings, if it is not where Quorate creates it. */
  readonly settingsFile: string | undefined;
  /** If the cluster was adopted, each config is an edit of this one. */
  adopted: AdoptedConfig | undefined;
  #state = 0;

  constructor(readonly lab: Lab) {}

  /** Switches to a new state directory, so that later commands run as a manager that remembers nothing. */
  forget(): void {
    this.#state++;
  }

  get state(): string {
    return `${this.lab.dir}/state-${this.#state}`;
  }

  /** Resets the hosts, and switches to a manager that remembers nothing. */
  async reset(): Promise<void> {
    await this.lab.reset();
    await this.prepare();
    this.forget();
  }
  /** Installs what fresh hosts lack. */
  async prepare(): Promise<void> {}

  address(host: string): string {
    return this.lab.address(host);
  }
  /**
   * Returns an id that changes with each boot. The kernel's own boot id cannot be used, because all hosts of
   * a lab share it.
   */
  bootId(host: string): Promise<string> {
    return this.lab.must(host, "cut -d ' ' -f 22 /proc/1/stat");
  }

  protected abstract readonly plugin: string;
  /** The options of every config. */
  protected abstract readonly defaults: object;
  get defaultOptions(): object {
    return this.defaults;
  }

  /** The host's entry under `nodes:`. */
  nodeEntry(host: string): object {
    return this.adopted?.nodes[host] ?? { host: this.lab.address(host) };
  }

  #serviceEntry(members: readonly string[], more: More): object {
    if (this.adopted === undefined) return serviceConfig(this.plugin, members, this.defaults, more);
    return editedService(this.adopted, serviceConfig(this.plugin, members, {}, more));
  }

  /**
   * Writes a config with these members, and returns its path. `nodes` defaults to all hosts, and `others`
   * adds more services.
   */
  config(
    members: readonly string[],
    more: More & { readonly nodes?: readonly string[]; readonly others?: object } = {},
  ): string {
    const { dir, hosts } = this.lab;
    const { nodes = hosts.map((h) => h.name), others } = more;
    const services = { [this.service]: this.#serviceEntry(members, more), ...others };
    const path = `${dir}/quorate-${members.join("-")}-${crypto.randomUUID().slice(0, 8)}.yaml`;
    const config = {
      version: 1,
      ssh: sshSettings(this.lab),
      nodes: Object.fromEntries(
        hosts.filter((h) => nodes.includes(h.name)).map((h) => [h.name, this.nodeEntry(h.name)]),
      ),
      services,
    };
    Deno.writeTextFileSync(path, stringify(config));
    return path;
  }

  #line(command: string, config: string, args: readonly string[]): string[] {
    // Tests read the cases and steps of a plan, which only -v prints.
    const verbose = command === "plan" && args.length === 0 ? ["-v"] : [];
    return [command, "-c", config, "--state", this.state, ...args, ...verbose];
  }

  /** Runs Quorate, and waits until it exits. */
  quorate(config: string, command: string, ...args: string[]): Promise<Ran> {
    return runTool(this.lab, this.#line(command, config, args));
  }

  /** Starts Quorate. The pid is Quorate's own, so a signal reaches it. */
  start(config: string, command: string, ...args: string[]): Running {
    return startTool(this.lab, this.#line(command, config, args));
  }

  /** Starts `apply -o json`, and kills it when its output matches. */
  async killApplyAt(config: string, output: RegExp, withinMs = 120_000): Promise<void> {
    const running = this.start(config, "apply", "-o", "json");
    await running.says(output, withinMs);
    running.kill("SIGKILL");
    await running.exited;
  }

  apply(config: string, code = 0): Promise<Ran> {
    return this.exits(config, code, "apply -v");
  }

  /** Runs a command that must exit with this code. `line` is split at its spaces, and `more` is not. */
  async exits(config: string, code: number, line: string, ...more: readonly string[]): Promise<Ran> {
    const [command = "", ...args] = line.split(" ");
    return mustExit(await this.quorate(config, command, ...args, ...more), code, line);
  }
  /** Like `exits`, but returns both output streams as one text. */
  async prints(...command: Parameters<Managed["exits"]>): Promise<string> {
    const { out, err } = await this.exits(...command);
    return out + err;
  }

  /** Writes a config, applies it, and returns its path. */
  async formed(...keys: Parameters<Managed["config"]>): Promise<string> {
    const config = this.config(...keys);
    await this.apply(config);
    return config;
  }

  /** Runs `apply` once, and asserts that exactly these hosts are the members. */
  async reaches(config: string, ...hosts: readonly string[]): Promise<void> {
    await this.apply(config);
    await this.mustBe(...hosts);
  }
  /** Like `reaches`, but repeats `apply` until it succeeds. */
  async converges(config: string, ...hosts: readonly string[]): Promise<void> {
    await this.applied(config);
    await this.mustBe(...hosts);
  }

  /**
   * Applies again and again, as a timer does, until a run ends with the members as desired. The lock of a session that was cut
   * off lives 45 s, and a failed change is not repeated at once.
   */
  async applied(config: string, withinMs = 120_000): Promise<void> {
    let last: Ran | undefined;
    await until("an apply that finds or makes everything as desired", async () => {
      last = await this.quorate(config, "apply", "-o", "json");
      if (/"outcome":"(steady|converged)"/.test(last.out)) return true;
      await new Promise((r) => setTimeout(r, 1_000));
      return false;
    }, withinMs).catch((error: Error) => {
      throw new Error(`${error.message}; the last one said ${last?.out}${last?.err}`);
    });
  }

  /**
   * Asserts that `apply` refuses by this rule, and changes nothing on any host. Use a pattern only for text
   * that the structured reason lacks.
   */
  async refuses(config: string, rule: string, reason: Partial<Reason> | RegExp, code = 3): Promise<void> {
    const before = await this.revisions();
    if (reason instanceof RegExp) {
      const { err } = await this.apply(config, code);
      assert.match(err, new RegExp(`^ {2}${rule} `, "m"));
      assert.match(err, reason);
    } else {
      mustHaveRefusal(await this.exits(config, code, "apply -o json"), rule, reason);
    }
    assert.equal(await this.revisions(), before, "nothing was touched");
  }

  /**
   * Asserts that another `apply` changes nothing, prints nothing, and exits with 0. If `hosts` are given,
   * they must be exactly the members.
   */
  async mustBeSteady(config: string, ...hosts: readonly string[]): Promise<void> {
    if (hosts.length > 0) await this.mustBe(...hosts);
    const before = await this.revisions();
    assert.deepEqual(await this.quorate(config, "apply"), { code: 0, out: "", err: "" }, "the second apply");
    assert.equal(await this.revisions(), before, "nothing was touched");
  }

  /** Shell text that lists the service's own files, for `revisions`. */
  protected abstract readonly files: string;

  /**
   * Returns each host's last unit start and its files. A run that changes nothing must leave this text the
   * same.
   */
  async revisions(): Promise<string> {
    const said = await Promise.all(this.lab.hosts.map(async ({ name }) => {
      const { stdout } = await this.lab.on(
        name,
        `systemctl show -p ExecMainStartTimestampMonotonic,ActiveState,UnitFileState,DropInPaths ${
          this.unitOn(name)
        }
        stat -c '%n %Y %s' /var/lib/quorate/*/*; ${this.files}`,
      ).catch(() => ({ stdout: "down" }));
      return `${name}: ${stdout}`;
    }));
    return said.join("\n");
  }

  /** The id of this host's member. */
  abstract memberId(host: string): Promise<string>;

  /** Starts a client that follows the members wherever they move. `host` has one of them now. */
  client?(host: string): Promise<Client>;

  /**
   * Asserts that exactly these hosts are the members of one cluster, and that all are voters that serve
   * linearizable reads.
   */
  async mustBe(...hosts: readonly string[]): Promise<void> {
    await this.driver.mustBe(hosts);
  }

  /** Returns the host whose member leads. It waits for an election in progress. */
  async leader(among: readonly string[]): Promise<string> {
    let found: string | undefined;
    await until(`one of ${among.join(", ")} leads`, async () => {
      found = await this.driver.findLeader(among);
      return found !== undefined;
    });
    assert.ok(found);
    return found;
  }

  async follower(among: readonly string[] = THREE): Promise<string> {
    const leader = await this.leader(among);
    return among.find((host) => host !== leader) ?? assert.fail();
  }

  running(): Promise<readonly Serving[]> {
    return this.driver.running();
  }
  note(host: string, key: string): Promise<boolean> {
    return this.driver.note(host, key);
  }
  noted(host: string): Promise<ReadonlySet<string>> {
    return this.driver.noted(host);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.lab.down();
  }
}
