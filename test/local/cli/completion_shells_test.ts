/** The completion script of each shell runs in that shell. */
import assert from "node:assert/strict";
import { builtBundle } from "../../hosts/executable.ts";
import { run } from "../../exe/kit.ts";
import { inFolder, unreachable } from "../../files/cli/run.ts";

/** For each shell, a script that prints the proposals for the command line in `$LINE`, each at the start of a line. */
const PROPOSE = {
  bash: `. ./completion
    read -ra COMP_WORDS <<<"$LINE."; COMP_CWORD=$((\${#COMP_WORDS[@]} - 1)); COMP_WORDS[-1]=\${COMP_WORDS[-1]%.}
    _quorate; printf '%s\\n' "\${COMPREPLY[@]}"`,
  // zsh's completion system needs a terminal, so the test replaces the three functions that the script calls.
  zsh: `compdef() { completer=$1 }; _describe() { print -l \${(P)3} }; _files() { : }
    . ./completion
    words=("\${(@s: :)LINE}"); CURRENT=$#words; $completer`,
  fish: "source completion; complete -C $LINE",
};

for (const [shell, script] of Object.entries(PROPOSE)) {
  Deno.test(`the script for ${shell} completes cases and services`, () =>
    inFolder(async (folder) => {
      const { dir } = folder;
      await folder.write("quorate.yaml", unreachable);
      await folder.write("completion", (await folder.run("completion", shell)).out);
      const quorate =
        `#!/bin/sh\nexec ${Deno.execPath()} run -qA --no-config ${builtBundle()}/main.js "$@"\n`;
      Deno.writeTextFileSync(`${dir}/quorate`, quorate, { mode: 0o755 });
      const proposals = async (line: string): Promise<readonly string[]> => {
        const env = { HOME: dir, PATH: `${dir}:/usr/bin:/bin`, LINE: line };
        const { out, err } = await run(shell, { args: ["-c", script], cwd: dir, env });
        assert.equal(err, "");
        return (out.match(/^[^\s:]+/gm) ?? []).toSorted();
      };
      assert.deepEqual(await proposals("quorate explain quor"), ["quorum", "quorumLost"]);
      assert.deepEqual(await proposals("quorate plan "), ["metadata"]);
      assert.deepEqual(await proposals("quorate plan nothing"), []);
    }));
}
