/** `deno task release` and its workflow, only with `--long`. */
import assert from "node:assert/strict";
import about from "../../deno.json" with { type: "json" };
import { provide } from "../hosts/setup.ts";
import { must } from "../../scripts/compile/process.ts";
import { provideActionlint } from "../lab/outside_programs.ts";
import { furtherTest } from "../lab/scope.ts";
import { listed, root, scratch } from "./kit.ts";

const { version } = about;
const release = (...args: readonly string[]) =>
  must(["env", "-C", root, Deno.execPath(), "task", "release", ...args]);

/** Runs the arm64 file's runtime and code under an emulator. Its start script would refuse this machine. */
async function onArm64(file: string, ...args: readonly string[]): Promise<string> {
  await provide({
    "qemu-user-static": "starts the arm64 executable",
    "libgcc-s1-arm64-cross": "the libraries of its runtime",
  });
  const script = `file=$1 home=$2; shift 2
    eval "$(grep -am1 '^size=' "$file")"
    tail -c +$((begin + 1)) "$file" | head -c "$code" | tar -xzC "$home"
    tail -c +$((begin + code + 1)) "$file" | tar -xzC "$home" --strip-components=1 package/deno
    chmod +x "$home/deno"
    export DENO_DIR="$home/deno-dir" DENO_NO_UPDATE_CHECK=1
    start=$(grep -am1 '^  exec "$home/deno"' "$file")
    eval "qemu-aarch64-static -L /usr/aarch64-linux-gnu \${start#*exec}"`;
  return await must(["sh", "-euc", script, "sh", file, scratch(), ...args]);
}

furtherTest(
  "one task builds every file of a release, and the arm64 file and the npm package run",
  async () => {
    const out = scratch();
    const prefix = scratch();
    await assert.rejects(release("--out", out, "--tag", "v0.0.1"), /cannot be released as v0\.0\.1/);
    assert.deepEqual(listed(out), []);

    await release("--out", out, "--untested");
    const files = [
      `quorate-${version}-linux-arm64`,
      `quorate-${version}-linux-x86_64`,
      `quorate-${version}.tgz`,
      `quorate_${version}_amd64.deb`,
      `quorate_${version}_arm64.deb`,
    ];
    assert.deepEqual(listed(out), ["NOTES.md", "SHA256SUMS", ...files]);
    assert.equal(
      await must(["env", "-C", out, "sha256sum", "-c", "SHA256SUMS"]),
      files.map((name) => `${name}: OK\n`).join(""),
    );
    assert.match(Deno.readTextFileSync(`${out}/NOTES.md`), /^### /);

    const arm64 = `${out}/quorate-${version}-linux-arm64`;
    assert.match(await onArm64(arm64, "validate", "-c", `${root}examples/both.yaml`), /is valid/);

    await must(["npm", "install", "--global", "--prefix", prefix, `${out}/quorate-${version}.tgz`]);
    assert.ok((await must([`${prefix}/bin/quorate`, "--version"])).includes(version));
    await must(["env", "-C", prefix, `${prefix}/bin/quorate`, "init"]);
    await must(["env", "-C", prefix, `${prefix}/bin/quorate`, "man"]);
  },
);

furtherTest("the release workflow passes actionlint, and calls the task", async () => {
  const workflow = `${root}.github/workflows/release.yml`;
  const actionlint = await provideActionlint();
  await must([actionlint, workflow]);
  const text = Deno.readTextFileSync(workflow);
  const broken = `${scratch()}/broken.yml`;
  assert.ok(text.includes(`deno@${Deno.version.deno} task release --tag`));
  Deno.writeTextFileSync(broken, text.replace("github.token", "github.tokn"));
  await assert.rejects(must([actionlint, broken]));
});
