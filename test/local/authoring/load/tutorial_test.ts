/**
 * Follows each tutorial: writes its files, runs its commands in order, and compares their output with the
 * page.
 */
import assert from "node:assert/strict";
import { builtBundle } from "../../../hosts/executable.ts";

const root = new URL("../../../../", import.meta.url).pathname;

type Block =
  | { readonly kind: "file"; readonly name: string; readonly text: string }
  | { readonly kind: "command"; readonly command: string; readonly prints: readonly string[] };

/** Fenced blocks with a file name are files; `console` blocks are commands after "$ ", each with what it prints. */
function blocksOf(page: string): readonly Block[] {
  return [...page.matchAll(/^```(\w+)(?: (\S+))?\n([\s\S]*?)^```$/gm)].flatMap((found): readonly Block[] => {
    const [, kind, name, text = ""] = found;
    if (name !== undefined) return [{ kind: "file", name, text }];
    if (kind !== "console") return [];
    return text.split(/^\$ /m).filter((one) => one !== "").map((one): Block => {
      const [command = "", ...prints] = one.replace(/\n$/, "").split("\n");
      return { kind: "command", command, prints };
    });
  });
}

/**
 * Builds a pattern from expected output. A line of only "…" matches any lines, and "…" within a line matches
 * any text.
 */
const patternOf = (prints: readonly string[]): RegExp =>
  new RegExp(
    `^${
      prints.map((line) =>
        line === "…"
          ? "(?:.*\\n)*?"
          : `${line.replaceAll(/[.*+?^${}()|[\]\\]/g, "\\$&").replaceAll("…", "[^\\n]*?")}\\n`
      ).join("")
    }$`,
  );

const exampleOf = (path: string): string => Deno.readTextFileSync(`${root}examples/${path}`);
const pageOf = (name: string): string => Deno.readTextFileSync(`${root}docs/${name}`);

Deno.test("all files, commands and outputs of the playbook tutorial work as shown", async () => {
  const blocks = blocksOf(pageOf("playbooks.md"));
  assert.ok(blocks.length > 12);
  await follow(blocks);
});

Deno.test("the playbook tutorial begins with the HAProxy example, which is tested on hosts", () => {
  const [first] = blocksOf(pageOf("playbooks.md"));
  assert.deepEqual(first, { kind: "file", name: "haproxy.ts", text: exampleOf("haproxy.ts") });
});

const bare = (text: string): string => text.replaceAll(/\s/g, "");
const quotedIn = (page: string): readonly string[] =>
  [...pageOf(page).matchAll(/^```(?:ts|sh)\n([^]*?)^```$/gm)].map(([, text = ""]) => bare(text));

Deno.test("the plugin guide builds the whole example, and its commands work with it", async () => {
  const text = exampleOf("ovsdb/ovsdb.ts");
  const blocks = blocksOf(pageOf("plugins.md"));
  assert.equal(quotedIn("plugins.md").join(""), bare(text.slice(text.indexOf("import"))));
  assert.ok(blocks.length > 1);
  await follow([{ kind: "file", name: "ovsdb.ts", text }, ...blocks]);
});

async function follow(blocks: readonly Block[]): Promise<void> {
  const dir = await Deno.makeTempDir({ prefix: "quorate-tutorial-" });
  const bin = await Deno.makeTempDir({ prefix: "quorate-bin-" });
  try {
    // `types` runs from the bundle, whose type library is prebuilt. The other commands run from source,
    // because the bundle cannot check types.
    const quorate = `#!/bin/sh
      if [ "$1" = types ]; then main='${builtBundle()}/main.js'; else main='${root}src/main.ts'; fi
      exec '${Deno.execPath()}' run -q -A --no-check "$main" "$@"\n`;
    await Deno.writeTextFile(`${bin}/quorate`, quorate, { mode: 0o755 });
    await Deno.symlink(Deno.execPath(), `${bin}/deno`);
    for (const block of blocks) {
      if (block.kind === "file") {
        await Deno.writeTextFile(`${dir}/${block.name}`, block.text, { mode: 0o644 });
        continue;
      }
      const { code, stdout } = await new Deno.Command("sh", {
        args: ["-c", `exec 2>&1; umask 022; ${block.command}`],
        cwd: dir,
        env: { PATH: `${bin}:${Deno.env.get("PATH")}`, NO_COLOR: "1", QUORATE_STATE: `${dir}/.state` },
        stdin: "null",
      }).output();
      const printed = new TextDecoder().decode(stdout).replaceAll(`${dir}/`, "");
      // The Markdown formatter removes blank lines at the end of a block, so remove them from the output too.
      const said = `${printed}${code === 0 ? "" : `[exit ${code}]`}`.replace(
        /\n*$/,
        printed === "" ? "" : "\n",
      );
      assert.match(said, patternOf(block.prints), `$ ${block.command}\nprinted:\n${said}`);
    }
  } finally {
    await Deno.remove(dir, { recursive: true });
    await Deno.remove(bin, { recursive: true });
  }
}
