/**
 * `quorate edit` opens the config in an editor, shows the plan, and saves after confirmation.
 *
 * @module
 */
import { isAbsolute, join } from "node:path";
import type { Config } from "../../config/config.ts";
import { SHARED_FILE } from "../../config/shared_keys.ts";
import { TooLarge } from "../../config/size_limit.ts";
import { together } from "../../config/folder.ts";
import { type Loaded, loadFile } from "../../config/find_file.ts";
import { renderProblem, renderProblems } from "../../config/error_text.ts";
import { type Cli, coloured, EXIT, Exit, type GlobalFlags, say, UsageError } from "../cli.ts";
import {
  loadFiles,
  mistakesAsWarnings,
  noSuch,
  ownFiles,
  rehearsed,
  reviewed,
  servicesIn,
} from "../config.ts";
import { asSaved, confirmSaved, shrinkWarnings } from "../config_acceptance.ts";
import { DraftError, draftOf } from "../config_draft.ts";
import { withoutSecrets } from "../../config/secrets.ts";
import { diffLines } from "../../report/diff.ts";
import { blank, type Line } from "../../report/lines.ts";
import { changesTimer, timerOf } from "../installed_timer.ts";
import { installing } from "./schedule.ts";
import { showPlans } from "./plan.ts";
import { configFormat } from "../../manager/registry.ts";
import { oneArgument } from "../flags.ts";
import { command } from "../command.ts";

export default command<GlobalFlags, [string | undefined]>("edit", edit, {
  positional: oneArgument({
    parse: String,
    optional: true,
    placeholder: "FILE",
    brief: "The file to edit, if the config is a folder",
  }),
});

/** The file to edit, and the other files of the config if that is a folder. */
interface Edited {
  readonly path: string;
  readonly others: readonly Loaded[];
  readonly services: readonly string[];
  /** The parsed config. Undefined while the file has errors. */
  readonly config: Config | undefined;
}

async function edit(cli: Cli, flags: GlobalFlags, file?: string): Promise<number> {
  const { ask } = cli;
  if (ask === undefined || flags.noInput) {
    throw new UsageError(
      "edit needs a terminal. In a script, write a copy of the config, check the copy with " +
        "`quorate validate -c COPY`, and rename the copy to replace the config",
    );
  }
  const edited = await fileToEdit(cli, flags, file);
  const draft = await draftOf(absolute(cli, edited.path)).catch((error) => {
    throw error instanceof DraftError ? new Exit(codeOf(error), error.message) : error;
  });
  const keepDraft = (why: string, code: number): number => {
    say(cli, flags, [[`${why}; ${edited.path} is unchanged, and your text is kept in ${draft.copy}`]]);
    return code;
  };
  // The editor's command line, which may include arguments.
  const editor = cli.env["VISUAL"] || cli.env["EDITOR"] || "vi";
  // While the editor runs, Ctrl-C is meant for the editor, so this process ignores it.
  let inEditor = false;
  const stopListening = cli.signals.on("SIGINT", () => {
    if (!inEditor) cli.signals.leave(keepDraft("interrupted", EXIT.interrupted));
  });
  try {
    for (;;) {
      inEditor = true;
      const code = await openIn(editor, draft.copy);
      inEditor = false;
      const text = await draft.read();
      if (text === draft.before) {
        await draft.remove();
        say(cli, flags, [[
          code === 0
            ? `${edited.path} is unchanged: nothing was edited`
            : `${editor} ended with ${code}, and nothing was edited; $VISUAL or $EDITOR names another editor`,
        ]]);
        return code === 0 ? EXIT.ok : EXIT.failed;
      }
      if (code !== 0) return keepDraft(`${editor} ended with ${code}`, EXIT.failed);
      const config = await validateDraft(cli, flags, edited, draft.copy);
      if (config === undefined) {
        const answers = { e: "again", "": "again", q: "leave", g: "leave" } as const;
        if (askChoice(ask, "Edit again, or quit? [E/q]", answers) === "again") continue;
        return keepDraft("not saved", EXIT.config);
      }
      const left = new Set(config.services.map((s) => s.name));
      const gone = edited.services.filter((name) => !left.has(name));
      if (gone.length > 0) {
        say(cli, flags, [[
          ["yellow", `no longer in the config: ${gone.join(", ")}`],
          "; the members keep running",
        ]]);
      }
      const diff = diffLines(edited.path, withoutSecrets(draft.before), withoutSecrets(text));
      await showPlans(cli, { ...flags, output: "text" }, servicesIn([asSaved(config)]), undefined, [
        ...diff,
        blank,
      ]);
      say(cli, flags, [...movedToSpares(edited.config, config), ...shrinkWarnings(config)]);
      const answer = askChoice(ask, "Save, edit again, or quit? [s/e/q]", {
        s: "place",
        e: "again",
        q: "leave",
      });
      if (answer === "again") continue;
      if (answer === "leave") return keepDraft("not saved", EXIT.failed);
      const timer = timerOf(absolute(cli, edited.path));
      await draft.place(text);
      await confirmSaved(cli, flags, { text, config }, timer?.asked.state);
      await draft.remove();
      say(cli, flags, [[["green", `${edited.path} is saved`], ": the next `quorate apply` uses it"]]);
      if (timer !== undefined && changesTimer(edited.config, config)) {
        say(cli, flags, [
          [
            ["yellow", "Reinstall the scheduler"],
            ", because its folders or its time limit depend on this edit:",
          ],
          [`  ${installing(timer.asked, timer.kind)}`],
        ]);
      }
      return EXIT.ok;
    }
  } catch (error) {
    if (!(error instanceof DraftError)) throw error;
    return keepDraft(error.message, codeOf(error));
  } finally {
    stopListening();
  }
}

/**
 * Warns about members that the edit has moved to `spares:`. `apply` cannot distinguish those from spares in use, so its
 * plan may show no change.
 */
function movedToSpares(before: Config | undefined, after: Config): readonly Line[] {
  return after.services.flatMap(({ name, members, spares = [] }) => {
    const former = before?.services.find((one) => one.name === name)?.members.map((n) => n.name) ?? [];
    const moved = spares.filter((n) => former.includes(n.name)).map((n) => n.name).join(", ");
    const added = members.filter((n) => !former.includes(n.name)).map((n) => n.name).join(", ");
    return moved === "" || added === "" ? [] : [[
      ["yellow", `${name}: \`apply\` does not replace ${moved} with ${added}`],
      `, because a spare that is a member stays one. After saving, run \`quorate failback ${name}\``,
    ]];
  });
}

/** Opens a file in the editor, on this terminal. Returns the editor's exit code, which is 127 if it is not installed. */
async function openIn(editor: string, file: string): Promise<number> {
  // The executable may start only `ssh` and `timeout`, so run the editor through `timeout 0`, which sets no limit.
  const { code } = await new Deno.Command("timeout", {
    args: ["--foreground", "0", "sh", "-c", `${editor} "$1"`, "sh", file],
    stdin: "inherit",
    stdout: "inherit",
    stderr: "inherit",
  }).spawn().status;
  return code;
}

type Answer = "place" | "again" | "leave";

/** Asks until the answer is one of the letters. The end of the input means "leave". */
function askChoice(
  ask: NonNullable<Cli["ask"]>,
  question: string,
  answers: Readonly<Record<string, Answer>>,
): Answer {
  for (;;) {
    const line = ask(question);
    if (line === null) return "leave";
    const letter = line.trim().toLowerCase().slice(0, 1);
    const answer = Object.hasOwn(answers, letter) ? answers[letter] : undefined;
    if (answer !== undefined) return answer;
  }
}

const absolute = ({ cwd }: Cli, path: string): string => isAbsolute(path) ? path : join(cwd, path);

const codeOf = ({ cause }: DraftError): number => cause instanceof TooLarge ? EXIT.config : EXIT.failed;

/** The config file, or the named file of a config folder. */
async function fileToEdit(cli: Cli, flags: GlobalFlags, name: string | undefined): Promise<Edited> {
  const { path, files } = await loadFiles(cli, flags);
  const relativePath = (file: Loaded): string => file.path.slice(path.length).replace(/^\/+/, "");
  const isFolder = files.some((file) => file.path !== path);
  const [only] = files;
  const one = isFolder ? files.find((file) => relativePath(file) === name) : only;
  if (isFolder && one === undefined && name === SHARED_FILE) {
    throw new UsageError(
      `${name} has no service, and so no plan. Open it in your editor, and then run \`quorate validate\``,
    );
  }
  if (isFolder && one === undefined) {
    const names = files.map(relativePath);
    throw new UsageError(
      name === undefined
        ? `${path} is a folder, so specify which file to edit: ${names.join(", ")}`
        : noSuch("file", name, names, { path }),
    );
  }
  if (!isFolder && name !== undefined) {
    throw new UsageError(
      `${path} is a single file, not a folder containing ${name}: to edit another config, use -c`,
    );
  }
  if (one === undefined || !await isFile(absolute(cli, one.path))) {
    for (const problem of one?.problems ?? []) {
      cli.err.write(renderProblem(problem, "", { colour: coloured(cli, cli.err, flags) }) + "\n");
    }
    throw new Exit(EXIT.config);
  }
  const services = (one.config ?? one.claims)?.services.map((s) => s.name) ?? [];
  return { path: one.path, others: files.filter((file) => file !== one), services, config: one.config };
}

const isFile = (path: string): Promise<boolean> =>
  Deno.stat(path).then((found) => found.isFile).catch(() => false);

/** Validates the copy in place of the config, and prints its problems. Undefined if it has errors. */
async function validateDraft(
  cli: Cli,
  flags: GlobalFlags,
  { path, others }: Edited,
  copy: string,
): Promise<Config | undefined> {
  const read = await loadFile({ path: copy, named: "-c" }, cli.cwd, configFormat, ownFiles);
  const file = read === undefined ? undefined : together([read, ...others])[0];
  if (file === undefined) return undefined;
  const problems = [...file.problems, ...await rehearsed(file), ...await reviewed(file, mistakesAsWarnings)];
  const placed = problems.map((problem) => problem.path === copy ? { ...problem, path } : problem);
  const colour = coloured(cli, cli.err, flags);
  if (placed.length > 0) cli.err.write(renderProblems(placed, file.text, { colour }) + "\n");
  const wrong = problems.some((problem) => problem.severity === "error");
  return wrong || file.config === undefined ? undefined : { ...file.config, path };
}
