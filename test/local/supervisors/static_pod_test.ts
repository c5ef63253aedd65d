/** The static-pod supervisor against a stand-in for the kubelet. `deno task kubeadm` runs it against a real one. */
import assert from "node:assert/strict";
import { checkScript } from "../../../src/node/check.ts";
import { readCheck } from "../../../src/node/parse.ts";
import { preambleFor } from "../../../src/node/shell.ts";
import type { Service } from "../../../src/playbook/contract/plugin.ts";
import { staticPod } from "../../../src/supervisors/static_pod/mod.ts";
import { Host, n1, type Ran, service } from "../../unit/node/host.ts";
import { supervisorContract } from "../../unit/supervisors/contract.ts";

/**
 * A node with a fake kubelet. Its pod runs `sleep 600` while the manifest is in place, or exits at once if
 * the manifest contains `crash`.
 */
class Node implements AsyncDisposable {
  readonly host = new Host();
  readonly service: Service;
  #child: Deno.ChildProcess | undefined;
  #isKnown = false;
  #isOver = false;
  readonly #kubelet: Promise<void>;

  constructor() {
    const { host } = this;
    const name = host.process;
    Deno.copyFileSync("/bin/sleep", host.path(name));
    host.write("manifests/.pod.yaml.disabled", `metadata:\n  name: ${name}\n`);
    host.write("kubelet", "");
    const manifest = host.path("manifests/pod.yaml");
    const pod = staticPod({
      service: "metadata",
      manifest,
      name,
      dataDir: host.path("data"),
      argument: "600",
      binaries: [name, "kvctl", "kvutl"],
    });
    const overrides = `pod_has_kubelet() {\n[ -e ${host.path("kubelet")} ]\n}\n`;
    this.service = service(host, { unit: "pod.yaml", supervisor: { ...pod, overrides } });
    this.#kubelet = this.#loop();
  }

  async #loop(): Promise<void> {
    const { host } = this;
    while (!this.#isOver) {
      await new Promise((done) => setTimeout(done, 20));
      const isWanted = host.list("manifests").includes("pod.yaml");
      if (!host.list(".").includes("kubelet") || isWanted === this.#isKnown) continue;
      this.#isKnown = isWanted;
      if (!isWanted) {
        await this.#kill();
        await Deno.remove(host.path("lib/pods"), { recursive: true });
        continue;
      }
      host.write(`lib/pods/0a/containers/${host.process}/id`, "");
      const crashes = (await Deno.readTextFile(host.path("manifests/pod.yaml")).catch(() => "")).includes(
        "crash",
      );
      if (crashes) {
        // A container takes longer to start than one tick of the file system's clock.
        await new Promise((done) => setTimeout(done, 30));
        host.write(
          `log/ns_${host.process}-n1_0a/${host.process}/0.log`,
          'T stderr F "600"\nT stderr F no such key\n',
        );
      } else {this.#child = new Deno.Command(host.path(host.process), {
          args: ["600"],
          cwd: host.path("data"),
        }).spawn();}
    }
  }

  async #kill(): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    try {
      child?.kill("SIGKILL");
    } catch { /* The supervisor has ended it. */ }
    await child?.status;
  }

  sh = (text: string): Promise<Ran> =>
    this.host.sh(
      text.replaceAll("/var/lib/kubelet", this.host.path("lib")).replaceAll(
        "/var/log/pods",
        this.host.path("log"),
      )
        .replaceAll("sleep 0.25", "sleep 0.03"),
    );
  run(command: string): Promise<Ran> {
    return this.sh(`${preambleFor(command, this.service)}\n${command}\n`);
  }
  async check() {
    return readCheck((await this.sh(checkScript([this.service], n1))).bytes, this.service, n1, {
      sentMs: 0,
      receivedMs: 0,
    });
  }
  get fence(): string {
    return `quorate_fence pod.yaml metadata ${this.host.process} ${this.host.path("data")}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    await this.#kubelet;
    await this.#kill();
    await this.host[Symbol.asyncDispose]();
  }
}

Deno.test("a static pod fulfils the supervisor contract", async (test) => {
  await using node = new Node();
  await supervisorContract(test, { service: node.service, sh: node.sh, startEnables: true });
});

Deno.test("a pod that could not start again is not stopped for a restart or an edit, and a fence needs no kubelet", async () => {
  await using node = new Node();
  const { host } = node;
  assert.equal((await node.run("quorate_start pod.yaml")).code, 0);
  const { mainPid } = (await node.check()).unit;
  const stray = host.write("manifests/pod.yaml.bak", host.read("manifests/pod.yaml"));
  for (const command of ["quorate_restart pod.yaml", "pod_edit sed 1d", node.fence]) {
    assert.match((await node.run(command)).err, /also starts this pod from .*pod.yaml.bak/, command);
  }
  Deno.removeSync(stray);
  Deno.removeSync(host.path("kubelet"));
  for (const command of ["quorate_restart pod.yaml", "pod_edit sed 1d"]) {
    assert.match((await node.run(command)).err, /the kubelet or its container runtime does not run/, command);
  }
  assert.equal((await node.check()).unit.mainPid, mainPid);

  assert.equal((await node.run(node.fence)).code, 0);
  assert.deepEqual([(await node.check()).fenced, host.list("manifests")], ["yes", [".pod.yaml.disabled"]]);
  host.write("manifests/pod.yaml", "");
  assert.equal((await node.check()).fenced, "no", "a new manifest ends the fence");
});

Deno.test("an edit does not overwrite a manifest that another tool writes while the pod stops", async () => {
  await using node = new Node();
  const { host } = node;
  const live = host.path("manifests/pod.yaml");
  assert.equal((await node.run("quorate_start pod.yaml")).code, 0);
  const { err } = await node.run(`pod_stop() { pod_move "$1"; echo upgraded >${live}; }\npod_edit sed 1d`);
  assert.match(err, /another tool has written/);
  assert.equal(host.read("manifests/pod.yaml"), "upgraded\n");
});

Deno.test("a start that fails prints the container's log, and the check reports it", async () => {
  await using node = new Node();
  const { code, out } = await node.run(
    "quorate_enable pod.yaml && pod_edit sed 1icrash && quorate_start_own pod.yaml",
  );
  assert.deepEqual([code, out], [1, '"600"\nno such key\n']);
  const { unit, lastError } = await node.check();
  assert.deepEqual([unit.active, lastError], ["failed", "no such key"]);
});

Deno.test("the log of the former container is no failed start, also if the kubelet deletes it meanwhile", async (test) => {
  for (const fate of ["is deleted while it is read", "has the time of the manifest"]) {
    await test.step(`it ${fate}`, async () => {
      await using node = new Node();
      const { host } = node;
      const live = host.path("manifests/pod.yaml");
      const log = host.write(`log/ns_${host.process}-n1_0a/${host.process}/0.log`, 'T stderr F "600"\n');
      Deno.removeSync(host.path("kubelet"));
      Deno.renameSync(host.path("manifests/.pod.yaml.disabled"), live);
      // The kubelet starts the new container only after the first poll.
      const { code, err } = await node.run(
        `sleep() { : >${host.path("kubelet")}; command sleep "$@"; }
        ${fate.includes("deleted") ? `head() { cat ${log}; rm ${log}; }` : `touch -r ${live} ${log}`}
        pod_await_start`,
      );
      assert.equal(code, 0, err);
    });
  }
});

/** A node whose pod runs. `/proc/PID/root` is the folder `container`, in which every program reports that it ran. */
async function withContainer(node: Node): Promise<(command: string) => Promise<Ran>> {
  const { host } = node;
  host.write("manifests/.pod.yaml.disabled", `metadata:\n  name: ${host.process}\n    image: kv:1\n`);
  assert.equal((await node.run("quorate_start pod.yaml")).code, 0);
  const programs = {
    container: [host.process, "kvctl", "timeout"],
    image: [host.process, "kvctl", "kvutl"],
    top: ["kvctl"],
  };
  for (const [root, names] of Object.entries(programs)) {
    for (const name of names) {
      Deno.chmodSync(host.write(`${root}/usr/local/bin/${name}`, `#!/bin/sh\necho ${root}\n`), 0o755);
    }
  }
  host.program("containerd", "");
  host.write("cgroup", "");
  return (command) =>
    node.sh(
      `${preambleFor(command, node.service)}\n${command}\n`.replaceAll(
        "/proc/$pod_pid/root",
        host.path("container"),
      )
        .replaceAll("/proc/$1/cgroup", host.path("cgroup")).replaceAll(
          "/proc/self/mountinfo",
          host.path("mounts"),
        )
        .replaceAll("/run/quorate-image", host.path("point")).replaceAll(
          "/var/cache/quorate",
          host.path("cache"),
        ),
    );
}

Deno.test("tools come from the image, and never from the running container", async () => {
  await using node = new Node();
  const { host } = node;
  const run = await withContainer(node);
  host.program(
    "ctr",
    `for last; do :; done; case $4 in mount) cp -r ${host.path("image")}/. $last ;; *) rm -r $last/* ;; esac`,
  );
  assert.deepEqual([(await run("sv_exec 5 kvctl")).out, host.list("state")], ["image\n", []]);
  for (const command of ["pod_tools && timeout 5 kvctl", "pod_copy_tools && kvctl"]) {
    assert.equal((await run(command)).out, "image\n", command);
    Deno.removeSync(host.path("state/metadata"), { recursive: true });
  }

  assert.equal((await run("pod_tools")).code, 0);
  host.write("manifests/pod.yaml", "    image: kv:2\n");
  host.program("ctr", "echo ctr: no space left on device >&2; exit 1");
  assert.equal((await run("pod_tools && kvctl")).out, "image\n", "an older client still serves");
  assert.match(
    (await run("pod_copy_tools")).err,
    /^cannot copy the binaries of kv:2 \(no space left on device\)/,
  );
});

Deno.test("without containerd, tools come from the read-only layers of a static pod, and of no other pod", async () => {
  await using node = new Node();
  const { host } = node;
  const run = await withContainer(node);
  host.program("ctr", "exit 1");
  const mount = (...layers: readonly string[]) =>
    host.write(
      "mounts",
      `9 1 0:5 / ${host.path("container")} rw - overlay overlay rw,lowerdir=${
        layers.map((one) => host.path(one)).join(":")
      },upperdir=/u\n`,
    );
  mount("top", "image");
  host.write(
    "cgroup",
    `0::/kubepods.slice/kubepods-pod0a1b2c3d_1111_2222_3333_444455556666.slice/pod${"a".repeat(32)}\n`,
  );
  assert.match((await run("sv_exec 5 kvctl")).err, /^cannot copy the binaries of kv:1/);
  host.write("cgroup", `0::/kubepods.slice/kubepods-burstable-pod${"a".repeat(32)}.slice/crio-1.scope\n`);
  assert.equal((await run("pod_tools && kvctl && kvutl")).out, "top\nimage\n");
  mount("image");
  assert.equal((await run("pod_tools && kvctl")).out, "image\n", "the container was replaced");
});
