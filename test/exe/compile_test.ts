/**
 * Tests `deno task compile`: which kind of executable it builds and why, the checksums, and the file for the
 * other architecture.
 */
import assert from "node:assert/strict";
import { whyUnpinned } from "../../scripts/compile/denort.ts";
import { standalone } from "../../scripts/compile/standalone.ts";
import { here, listed, mustRefuse, root, run, scratch } from "./kit.ts";
import { furtherStep, furtherTest } from "../lab/scope.ts";

const { version } = JSON.parse(Deno.readTextFileSync(`${root}deno.json`));

async function compile(out: string, args: readonly string[], env: Readonly<Record<string, string>> = {}) {
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", "--no-check", "scripts/compile.ts", "--out", out, ...args],
    cwd: root,
    env: { NO_COLOR: "1", ...env },
  }).output();
  return { code, out: new TextDecoder().decode(stdout), err: new TextDecoder().decode(stderr) };
}

/** Builds the executables for both architectures once, without a runtime for `deno compile`. */
const both = (() => {
  let made: Promise<{ readonly folder: string; readonly out: string }> | undefined;
  return () =>
    made ??= (async () => {
      const folder = scratch();
      const { code, out, err } = await compile(folder, ["--self-extracting"]);
      assert.equal(code, 0, err);
      return { folder, out };
    })();
})();

Deno.test("compile reports an invalid DENORT_BIN, and still builds a working executable", async (test) => {
  const name = `quorate-${version}-linux-${here().name}`;
  const deb = `quorate_${version}_${here().name === "x86_64" ? "amd64" : "arm64"}.deb`;
  const out = scratch();
  await test.step("deno itself", async () => {
    const made = await compile(out, ["--arch", here().name], { DENORT_BIN: Deno.execPath() });
    assert.equal(made.code, 0, made.err);
    assert.match(made.out, /\n {2}\d+\.\d MB, self-extracting, because /);
    assert.match(made.out, /what deno compile made does not work, is \S+ a denort\?/);
    assert.match(made.out, /\n {2}smoke test passed\n/);
    assert.deepEqual(listed(out), ["SHA256SUMS", name, deb]);
    assert.deepEqual(await run("sha256sum", { args: ["-c", "SHA256SUMS"], cwd: out }), {
      code: 0,
      out: `${name}: OK\n${deb}: OK\n`,
      err: "",
    });
    const { out: said } = await run(`${out}/${name}`, {
      args: ["--version"],
      env: { QUORATE_CACHE: `${out}/cache` },
    });
    assert.match(
      said,
      /^quorate \S+ \(commit [0-9a-f]{7,}(\+changes)?, Deno 2\.9\.5, self-extracting\)\n$/,
    );
  });
  await test.step("the Debian package has the same file, its man page and its completions", async () => {
    assert.equal((await run("dpkg-deb", { args: ["-x", deb, "tree"], cwd: out })).code, 0);
    assert.equal((await run("cmp", { args: [name, "tree/usr/bin/quorate"], cwd: out })).code, 0);
    const { out: page } = await run("zcat", { args: ["tree/usr/share/man/man1/quorate.1.gz"], cwd: out });
    assert.match(page, /^\.TH QUORATE 1 /m);
    const completion = "tree/usr/share/bash-completion/completions/quorate";
    assert.equal((await run("bash", { args: ["-n", completion], cwd: out })).code, 0);
  });
  await test.step("no program", async () => {
    const empty = scratch();
    await Deno.writeTextFile(`${empty}/main.js`, "");
    Deno.env.set("DENORT_BIN", `${root}README.md`);
    const why = await standalone(`${empty}/quorate`, empty, here());
    Deno.env.delete("DENORT_BIN");
    assert.match(why ?? "", /not an ELF file/i);
    assert.deepEqual(listed(empty), ["main.js"]);
  });
  await furtherStep(test, "the same source gives the same bytes", async () => {
    const sums = (folder: string) => Deno.readTextFileSync(`${folder}/SHA256SUMS`).trim().split("\n");
    const again = sums((await both()).folder);
    assert.deepEqual(sums(out).filter((line) => !again.includes(line)), []);
  });
});

furtherTest(
  "an executable for another architecture contains that runtime, and reports the mismatch here",
  async () => {
    const { folder: out, out: said } = await both();
    const other = here().name === "arm64" ? "x86_64" : "arm64";
    assert.match(said, /\n {2}not run: this machine is /);
    const file = `${out}/quorate-${version}-linux-${other}`;
    const cache = { QUORATE_CACHE: `${out}/cache` };
    mustRefuse(
      await run(file, { args: ["--version"], env: cache }),
      /this file is for \w+, and this machine is \w+/,
    );

    const script = `begin=$(sed -n '/^size=/{s/.*begin=//;s/ .*//;p;q}' "$1")
    code=$(sed -n '/^size=/{s/.*code=//;s/ .*//;p;q}' "$1")
    tail -c +$((begin + code + 1)) "$1" | tar -xzO package/deno | head -c 20 | od -An -tu1`;
    const { out: head } = await run("sh", { args: ["-euc", script, "sh", file] });
    const bytes = head.trim().split(/\s+/).map(Number);
    assert.deepEqual(bytes.slice(0, 4), [0x7f, 0x45, 0x4c, 0x46]);
    assert.equal(bytes[18], other === "arm64" ? 183 : 62);
  },
);

Deno.test("deno compile embeds no key for a code cache, which it would load from /tmp", async () => {
  const folder = scratch();
  await Deno.writeTextFile(`${folder}/main.js`, "");
  Deno.env.set("DENORT_BIN", Deno.execPath());
  const why = await standalone(`${folder}/quorate`, folder, here());
  Deno.env.delete("DENORT_BIN");
  assert.equal(why, undefined);
  const { out } = await run("grep", { args: ["-aoE", '"code_cache_key":[a-z0-9]+', `${folder}/quorate`] });
  assert.equal(out, '"code_cache_key":null\n');
});

Deno.test("a release takes no denort without a checksum, and needs a smoke test", async () => {
  const { denortSha256: _, ...unpinned } = here();
  assert.match(whyUnpinned(unpinned) ?? "", /no checksum/);
  const other = here().name === "arm64" ? "x86_64" : "arm64";
  assert.equal((await compile(scratch(), ["--release", "--arch", other])).code, 64);
});

furtherTest("a kind of executable whose smoke test fails is built for neither architecture", async () => {
  const { code, out, err } = await compile(scratch(), [], { DENORT_BIN: Deno.execPath() });
  assert.equal(code, 0, err);
  assert.equal(out.match(/self-extracting, because what deno compile made does not work/g)?.length, 2);
});

Deno.test("compile rejects an unsupported architecture, and lists the supported ones", async () => {
  const { code, err } = await compile(scratch(), ["--arch", "mips"]);
  assert.equal(code, 64);
  assert.match(err, /There is no --arch mips: name some of x86_64, arm64/);
});
