/**
 * A fake host in one folder. The paths that the shell functions and the node check use are redirected into
 * that folder, and a test's fake programs come first on the PATH.
 */
import type { HostNode, Identity, ServiceView } from "../../../src/model/facts/node.ts";
import { shellFor } from "../../../src/node/shell.ts";
import type { Asks, NodeReading, Service } from "../../../src/playbook/contract/plugin.ts";
import { systemctlIn } from "./systemctl.ts";

export const n1: HostNode = { name: "n1", host: "10.0.0.11", address: "10.9.0.11", labels: {} };

export interface Ran {
  readonly code: number;
  readonly out: string;
  readonly err: string;
  readonly bytes: Uint8Array;
}

export class Host implements AsyncDisposable {
  readonly root = Deno.makeTempDirSync({ prefix: "quorate-host-" });
  /** A unique process name, short enough for the kernel's limit on process names. */
  readonly process = `q${crypto.randomUUID().slice(0, 8)}`;
  readonly #running: Deno.ChildProcess[] = [];

  constructor() {
    for (const dir of ["bin", "state", "units", "data", "etc"]) Deno.mkdirSync(this.path(dir));
    this.program("systemctl", systemctlIn(this.root));
    this.unit({ LoadState: "loaded", ActiveState: "inactive", UnitFileState: "enabled", MainPID: "0" });
  }

  path(name: string): string {
    return `${this.root}/${name}`;
  }
  write(name: string, content: string | Uint8Array): string {
    const path = this.path(name);
    Deno.mkdirSync(path.slice(0, path.lastIndexOf("/")), { recursive: true });
    if (typeof content === "string") Deno.writeTextFileSync(path, content);
    else Deno.writeFileSync(path, content);
    return path;
  }
  read(name: string): string {
    return Deno.readTextFileSync(this.path(name));
  }
  list(name: string): readonly string[] {
    return [...Deno.readDirSync(this.path(name))].map((e) => e.name).sort();
  }
  program(name: string, script: string): void {
    Deno.writeTextFileSync(this.path(`bin/${name}`), `#!/bin/sh\n${script}`, { mode: 0o755 });
  }
  /** Sets shell code that the fake `systemctl` runs first. The keys are subcommands, such as `start`. */
  onSystemctl(scripts: Readonly<Record<string, string>>): void {
    for (const [verb, script] of Object.entries(scripts)) this.write(`bin/systemctl.${verb}`, script);
  }
  /** Sets the properties that `systemctl show` prints. */
  unit(properties: Readonly<Record<string, string>>): void {
    this.write("unit", Object.entries(properties).map(([k, v]) => `${k}=${v}\n`).join(""));
  }
  /**
   * Fakes a mount of this device at the host's folder. All other mounts come from the kernel's real mount
   * table.
   */
  async mount(point: string, device = "none", root = "/", type = "xfs", options = "rw"): Promise<void> {
    this.#mounts = undefined;
    const ask = `${shellFor("quorate_mounted", "")}quorate_mounted ${this.root}; echo "$quorate_mounted"`;
    const id = (await this.sh(ask)).out.trim();
    this.#mounts = this.write(
      "mountinfo",
      `${id} 1 8:1 ${root} ${point} rw,relatime shared:1 - ${type} ${device} ${options}\n`,
    );
  }
  #mounts: string | undefined;

  /** The calls of systemctl that change something. */
  calls(): readonly string[] {
    try {
      return this.read("calls").trimEnd().split("\n");
    } catch {
      return [];
    }
  }

  /**
   * Starts a process of the service, which runs until the host is disposed. Resolves when the process has its
   * name.
   */
  async start(env: Readonly<Record<string, string>> = {}): Promise<number> {
    if (this.#running.length === 0) await Deno.copyFile("/bin/sleep", this.path(this.process));
    const child = new Deno.Command(this.path(this.process), {
      args: ["600"],
      env: { ...env },
      clearEnv: true,
      stdout: "null",
      stderr: "null",
      stdin: "null",
    }).spawn();
    this.#running.push(child);
    const comm = () => Deno.readTextFileSync(`/proc/${child.pid}/comm`).trim();
    const deadline = Date.now() + 60_000;
    while (comm() !== this.process) {
      if (Date.now() > deadline) throw new Error("the process did not start");
      await new Promise((done) => setTimeout(done, 5));
    }
    return child.pid;
  }

  /** Runs shell text in dash. The text is sent on standard input, as over SSH. */
  async sh(text: string): Promise<Ran> {
    const moved = text.replaceAll("/var/lib/quorate", this.path("state"))
      .replaceAll("/etc/systemd/system", this.path("units"))
      .replaceAll(/(?<![\w/])(\/usr)?\/lib\/systemd\/system/g, this.path("vendor-units"))
      .replaceAll("/run/systemd/system", this.path("run"))
      .replaceAll("/run/quorate-replay", this.path("quorate-replay"))
      .replaceAll("/run/quorate-etcd", this.path("quorate-etcd"))
      // The owner of the fake host is its root.
      .replaceAll("-O /proc/1 ] || tell", `-O ${this.root} ] || tell`)
      .replaceAll("/sys/fs/ext4", this.path("ext4"))
      .replaceAll("/dev/disk/by-uuid", this.path("by-uuid"))
      .replaceAll("/proc/self/mountinfo", this.#mounts ?? "/proc/self/mountinfo");
    const child = new Deno.Command("dash", {
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
      cwd: this.root,
      env: { PATH: `${this.path("bin")}:${Deno.env.get("PATH")}` },
    }).spawn();
    const writer = child.stdin.getWriter();
    await writer.write(new TextEncoder().encode(moved));
    await writer.close();
    const { code, stdout, stderr } = await child.output();
    const decode = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
    return { code, out: decode(stdout), err: decode(stderr), bytes: stdout };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const child of this.#running) {
      child.kill("SIGKILL");
      await child.status;
    }
    await Deno.remove(this.root, { recursive: true });
  }
}

/** Returns a service whose node check contains only the queries that the test adds. */
export function service(host: Host, more: Partial<Service> = {}): Service {
  const never = () => {
    throw new Error("not asked in this test");
  };
  return {
    plugin: "test",
    name: "metadata",
    unit: "etcd.service",
    dataDir: host.path("data"),
    process: host.process,
    programs: [],
    shell: "",
    check: () => "",
    read: () => sight({}),
    askPeers: () => "",
    readPeers: () => ({}),
    claims: () => false,
    caughtUp: () => "unknown",
    drift: () => ({ settings: {} }),
    forbids: () => undefined,
    derived: never,
    lateShell: never,
    probeShell: never,
    survey: undefined,
    cannotRestore: undefined,
    steps: () => [],
    ...more,
  };
}

export const sight = (more: Partial<NodeReading>): NodeReading => ({
  view: undefined,
  disk: "none",
  dataPath: undefined,
  settings: undefined,
  installed: undefined,
  notices: [],
  ...more,
});

export const identity: Identity = { clusterId: "c1", memberId: "a1" };
export const view = (more: Partial<ServiceView>): ServiceView => ({
  identity,
  linearizable: "yes",
  local: "yes",
  members: [],
  leaderId: "a1",
  role: "voter",
  term: 2n,
  index: 8n,
  version: "3.5.30",
  alarms: [],
  pristine: "no",
  trouble: undefined,
  ...more,
});

export const answered = (out: string, code = 0, err = ""): Asks[string] => ({ code, out, err });
export const missing = answered("", 1, "cat: /var/lib/quorate/metadata/latch: No such file or directory\n");
