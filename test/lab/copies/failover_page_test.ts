/** Types the commands of docs/failover.md. n1 to n3 are the first site, and n4 is the standby site. */
import assert from "node:assert/strict";
import { quorateCommand } from "../../hosts/executable.ts";
import { until } from "../../hosts/mod.ts";
import { quote } from "../../../src/playbook/dsl/render.ts";
import { shellOf } from "../../docs.ts";
import { Site } from "../kit.ts";
import { configOf, isRetired } from "../machines/kit.ts";
import { editConfig, environment, THREE } from "../managed.ts";
import { releaseTest } from "../scope.ts";

const page = shellOf(await Deno.readTextFile(new URL("../../../docs/failover.md", import.meta.url)));

/** A reader of the page, in a folder with `quorate.yaml`. */
class Reader {
  readonly untyped = [...page];
  readonly published: string;

  constructor(readonly site: Site) {
    this.published = `${site.lab.dir}/endpoints`;
  }

  /** Writes a config with these hosts, and with production's targets. */
  edit(file: string, nodes: string, members = nodes, policy: object = {}): string {
    const { dir } = this.site.lab;
    const backup = { dir: `${dir}/backups` };
    Deno.renameSync(
      configOf(this.site, nodes, { policy: { backup, deadAfter: "2s", ...policy } }),
      `${dir}/${file}`,
    );
    return editConfig(`${dir}/${file}`, (service) => {
      service.members = members.split(" ");
      service.publish = [{ format: "text", file: this.published }];
    });
  }

  /** Removes the next block under this heading from `untyped`, and returns its lines. */
  next(heading: string): readonly string[] {
    const at = this.untyped.findIndex((block) => block.heading === heading);
    const [block = assert.fail(`no further commands under ${heading}`)] = at < 0
      ? []
      : this.untyped.splice(at, 1);
    return block.text.replaceAll(/10\.0\.0\.1(\d)/g, (_, digit) => this.site.address(`n${digit}`)).trim()
      .split("\n");
  }

  /** Types the next block. A `restore` first gets these answers, and then the word that its confirmation asks for. */
  async type(heading: string, ...answers: readonly string[]): Promise<string> {
    let text = "";
    for (const line of this.next(heading)) {
      text += await this.#typeLine(line, line.startsWith("quorate restore") ? [...answers, undefined] : []);
    }
    return text;
  }

  async #typeLine(line: string, answers: readonly (string | undefined)[]): Promise<string> {
    const { lab, state } = this.site;
    const command = line.replace(
      /^quorate/,
      `TERM=dumb ${quorateCommand(["--state", state]).map(quote).join(" ")}`,
    );
    const keyboard = new TransformStream<Uint8Array<ArrayBuffer>>();
    const keys = keyboard.writable.getWriter();
    const running = lab.spawn([...environment(lab.dir), "script", "-qec", command, "/dev/null"], {
      stdin: keyboard.readable,
    });
    for (const answer of answers) {
      const question = answer === undefined
        ? /To (?:make|replace) [^]*?, type (\S+) \(Enter/
        : /type test \(Enter/;
      const [, word] = await running.says(question, 240_000);
      await keys.write(new TextEncoder().encode(`${answer ?? word}\r`));
    }
    const { code, stdout } = await running.exited;
    assert.equal(code, 0, `${line}\n${stdout}`);
    return stdout.replaceAll(/\s+/g, " ");
  }

  /** Asserts that the clients are sent to exactly these hosts, and find this value there. */
  async clientsFind(value: string, ...hosts: readonly string[]): Promise<void> {
    const list = Deno.readTextFileSync(this.published);
    assert.deepEqual([...THREE, "n4"].filter((host) => list.includes(this.site.address(host))), hosts);
    assert.equal(await this.site.get(hosts[0] ?? "", "witness"), value);
  }
}

releaseTest("the commands of the page rehearse, fail over and fail back", async (context) => {
  await using site = await Site.up(`failover${Deno.pid}`, { hosts: 4, etcd: "3.5" });
  const { lab } = site;
  const reader = new Reader(site);
  const config = reader.edit("quorate.yaml", "n1 n2 n3");
  const writeAndBackUp = async (host: string, value: string): Promise<void> => {
    await site.put(host, "witness", value);
    await site.exits(config, 0, "backup metadata");
  };
  await site.applied(config);
  await writeAndBackUp("n1", "before-rehearsal");

  await context.step("a rehearsal has the data, and gets no clients", async () => {
    await reader.type("Rehearse");
    reader.edit("rehearsal.yaml", "n4");
    assert.match(await reader.type("Rehearse"), /only a copy[^]*confirmedCopy/);
    assert.equal(await site.get("n4", "witness"), "before-rehearsal");
    await lab.must("n4", reader.next("Rehearse").join("\n"));
    await writeAndBackUp("n1", "after-rehearsal");
    await reader.clientsFind("after-rehearsal", ...THREE);
  });

  await context.step("a failover onto the rehearsal's host has production's later backup", async () => {
    await Promise.all(THREE.map((host) => lab.kill(host)));
    reader.edit("quorate.yaml", "n4");
    assert.doesNotMatch(await reader.type("Fail over"), /only a copy|recover would keep/);
    await reader.clientsFind("after-rehearsal", "n4");
    await site.put("n4", "witness", "on-standby");
  });

  await context.step(
    "a reverted config leads back to the standby site, and the first site is fenced",
    async () => {
      await Promise.all(THREE.map((host) => lab.boot(host)));
      await site.serving("n1");
      reader.edit("quorate.yaml", "n1 n2 n3");
      assert.ok((await site.prints(config, 3, "apply")).includes(`serves on n4 (${site.address("n4")})`));
      await reader.clientsFind("on-standby", "n4");

      reader.edit("quorate.yaml", "n4");
      await reader.type("When the first site returns");
      await until("the first site is fenced", async () => {
        await site.applied(config);
        return (await Promise.all(THREE.map((host) => isRetired(site, host)))).every(Boolean);
      }, 180_000);
    },
  );

  await context.step("a failback keeps the write that no backup has", async () => {
    reader.edit("quorate.yaml", "n1 n2 n3 n4", "n1 n2 n3", { moveAll: true });
    await reader.type("Fail back");
    reader.edit("quorate.yaml", "n1 n2 n3");
    await site.converges(config, ...THREE);
    await reader.clientsFind("on-standby", ...THREE);
  });

  await context.step("without flags, the addresses that the operator types make a successor", async () => {
    await writeAndBackUp("n1", "after-failback");
    await Promise.all(THREE.map((host) => lab.kill(host)));
    reader.edit("quorate.yaml", "n4");
    const addresses = THREE.map((host) => site.address(host)).join(" ");
    assert.match(await reader.type("If you leave out `--gone`", addresses), /given up/);
    await reader.clientsFind("after-failback", "n4");
  });

  assert.deepEqual(reader.untyped, []);
});
