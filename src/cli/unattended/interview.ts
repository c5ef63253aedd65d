/**
 * Takes each answer from its flag or from the terminal, and checks it as a part of the whole config.
 *
 * @module
 */
import { type Choices, withChoices } from "../../features/adopt/unattended_config.ts";
import type { Chosen } from "../../config/config.ts";
import { missingFiles } from "../../config/local_files.ts";
import { type LoadedFiles, parseConfig } from "../../config/read.ts";
import type { Said } from "../../config/source_positions.ts";
import { mistakesIn } from "../../manager/config_review.ts";
import { configFormat } from "../../manager/registry.ts";
import { hang } from "../../report/lines.ts";
import { definitions } from "../../report/wrap.ts";
import { type Cli, errorLine, EXIT, Exit, type GlobalFlags, say } from "../cli.ts";
import {
  type FlagName,
  flagText,
  missingFlags,
  NONE,
  type UnattendedFlags,
  unattendedFlags,
  valuesOf,
} from "./flags.ts";

/** An answer that cannot be used. The message says why, and contains no secret. */
export class BadAnswer extends Error {
  constructor(message: string, readonly code: number = EXIT.usage) {
    super(message);
  }
}

interface Question {
  readonly flag: FlagName;
  /** The prompt. If omitted, the question is never asked on the terminal. */
  readonly text?: string;
  /** The default, used for an empty line and in a script without the flag. If omitted, an answer is required. */
  readonly fallback?: string;
  /** An answer from the terminal may have several values, separated by spaces or commas. */
  readonly isList?: true;
  /** Turns the values into settings. Throws {@linkcode BadAnswer}. It is not called for `none`. */
  read(values: readonly [string, ...string[]]): Choices | Promise<Choices>;
  /** Tests the config that has these settings. Throws {@linkcode BadAnswer}. */
  test?(chosen: Chosen): Promise<void>;
}

type Flags = GlobalFlags & UnattendedFlags;

/** Lists the missing flags and ends the command, unless they can be asked for. */
export function requireAnswers(cli: Cli, flags: Flags): void {
  const missing = missingFlags(flags);
  if (missing.length === 0 || (cli.ask !== undefined && !flags.noInput)) return;
  const rows = missing.flatMap((name): readonly FlagName[] =>
    name === "encryptTo" ? ["newKey", name] : [name]
  )
    .map((name) => {
      const { placeholder, brief } = unattendedFlags[name];
      return [`${name === "encryptTo" ? "or " : ""}${flagText(name)} ${placeholder}`, brief] as const;
    });
  const why = flags.noInput ? "--no-input forbids questions" : "there is no terminal for questions";
  say(cli, flags, [
    errorLine(`${why}, so --unattended needs these flags:`),
    ...definitions(rows).map((row) => [row]),
  ]);
  throw new Exit(EXIT.usage);
}

export class Interview {
  choices: Choices = {};
  /** False if the command line has all required flags. No question is asked then, even on a terminal. */
  readonly isInteractive: boolean;

  /** `adopted` is the text of the config so far, and `file` is where it will be stored. */
  constructor(
    readonly cli: Cli,
    readonly flags: Flags,
    readonly adopted: string,
    readonly file: string,
    readonly named?: LoadedFiles,
  ) {
    this.isInteractive = missingFlags(flags).length > 0;
  }

  /**
   * Gets the answer to one question, and adds it to the choices. An invalid flag ends the command, but after an invalid
   * typed answer the question is asked again.
   */
  async settle(question: Question): Promise<void> {
    const { flag, text, fallback, isList } = question;
    const given = valuesOf(this.flags, flag);
    const isAsked = given === undefined && this.isInteractive && text !== undefined;
    for (;;) {
      const line = isAsked ? this.ask(text, fallback) : fallback ?? NONE;
      try {
        return await this.#accept(
          question,
          given ?? (isList ? line.split(/[\s,]+/).filter(Boolean) : [line]),
        );
      } catch (error) {
        if (!(error instanceof BadAnswer)) throw error;
        if (!isAsked) throw new Exit(error.code, `${flagText(flag)}: ${error.message}; nothing was written`);
        say(this.cli, this.flags, hang("  error   ", error.message, "yellow"));
      }
    }
  }

  /** Asks until there is an answer. Throws an {@linkcode Exit} at the end of the input. */
  ask(question: string, fallback?: string): string {
    for (;;) {
      const line = this.cli.ask?.(`${question}${fallback === undefined ? "" : ` [${fallback}]`}:`)?.trim();
      if (line === undefined) throw new Exit(EXIT.interrupted, "interrupted; nothing was written");
      const answer = line || fallback;
      if (answer !== undefined) return answer;
    }
  }

  /** The config with these choices, as text and as it is loaded. Throws {@linkcode BadAnswer} if it has an error. */
  config(choices = this.choices): Chosen & { readonly text: string } {
    const name = parseConfig(this.adopted, this.file, configFormat, this.named).config?.services[0]?.name ??
      "";
    const text = withChoices(this.adopted, name, choices);
    const { config, problems } = parseConfig(text, this.file, configFormat, this.named);
    const service = config?.services[0];
    if (config !== undefined && service !== undefined) return { config, service, text };
    throw new BadAnswer(
      problems.filter((problem) => problem.severity === "error").map(problemText).join("; "),
    );
  }

  async #accept({ read, test }: Question, [first, ...rest]: readonly string[]): Promise<void> {
    if (first === NONE && rest.length === 0) return;
    if (first === undefined || [first, ...rest].includes(NONE)) {
      throw new BadAnswer("give either values or none");
    }
    const choices = { ...this.choices, ...await read([first, ...rest]) };
    const chosen = this.config(choices);
    const { cwd, env } = this.cli;
    const [mistake] = [
      ...(await mistakesIn(chosen.config)).filter(({ place }) => place.includes("policy")),
      ...(await missingFiles(chosen.config, cwd, env["HOME"])).filter(({ place }) => place[0] === "alerts"),
    ];
    if (mistake !== undefined) throw new BadAnswer(problemText(mistake.said));
    await test?.(chosen);
    this.choices = choices;
  }
}

const problemText = ({ message, expected, hint }: Said): string =>
  [message, expected && `expected ${expected}`, hint].filter(Boolean).join("; ");
