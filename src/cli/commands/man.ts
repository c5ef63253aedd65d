/**
 * `quorate man` prints the manual page.
 *
 * @module
 */
import { definitions, wrap } from "../../report/wrap.ts";
import { type Cli, EXIT, type GlobalFlags } from "../cli.ts";
import { type HelpRow, usageLines } from "../help/layout.ts";
import { allCommands, exits, files, variables } from "../help/manual_sections.ts";
import { VERSION } from "../version.ts";
import { command } from "../command.ts";

export default command("man", man);

async function man(cli: Cli, _flags: GlobalFlags): Promise<number> {
  cli.out.write((cli.out.terminal ? asText : asRoff)(await pages()));
  return EXIT.ok;
}

interface Section {
  readonly heading: string;
  /** True if this is a subsection of the previous section. */
  readonly isPart?: true;
  readonly text?: string;
  /** Lines that are printed as they are, without filling. */
  readonly lines?: readonly string[];
  readonly rows?: readonly HelpRow[];
}

async function pages(): Promise<readonly Section[]> {
  const commands = await allCommands();
  return [
    { heading: "NAME", text: "quorate - keeps the members of quorum services in line with one config file" },
    { heading: "SYNOPSIS", lines: ["quorate COMMAND [FLAGS] [ARGUMENTS]"] },
    {
      heading: "DESCRIPTION",
      text:
        "A scheduler, such as cron, runs quorate apply. This command compares the members in the config with the members that the " +
        "service reports, and makes one safe change at a time. If a change cannot be proven safe, Quorate changes nothing " +
        "and says what to do.",
    },
    { heading: "COMMANDS" },
    ...commands.map(({ name, usage, brief, examples, own }): Section => ({
      heading: name,
      isPart: true,
      text: `${brief}.`,
      lines: usageLines(name, usage, 72).map((line) => line.trimStart() === line ? line : line.slice(2)),
      rows: [...own, ...examples.map(([line, what]): HelpRow => [`quorate ${line}`, what])],
    })),
    { heading: "FLAGS OF EVERY COMMAND", rows: commands[0]?.shared ?? [] },
    { heading: "EXIT STATUS", rows: exits },
    { heading: "ENVIRONMENT", rows: variables },
    { heading: "FILES", rows: files },
    { heading: "SEE ALSO", text: "ssh_config(5), systemd.timer(5), /usr/share/doc/quorate/README.md" },
  ];
}

function asText(sections: readonly Section[]): string {
  const indented = (lines: readonly string[]): readonly string[] =>
    lines.map((line) => `  ${line}`.trimEnd());
  return sections.flatMap(({ heading, isPart, text, lines = [], rows = [] }) => [
    isPart ? `  ${heading}` : heading,
    ...indented(wrap(text ?? "", 78)),
    ...indented(lines),
    ...definitions(rows),
    "",
  ]).join("\n");
}

function asRoff(sections: readonly Section[]): string {
  return [
    `.TH QUORATE 1 "" "quorate ${VERSION}" "User Commands"`,
    ".nh", // turn off hyphenation, which would break names and flags
    ".ad l",
    ...sections.flatMap(({ heading, isPart, text, lines = [], rows = [] }) => [
      `${isPart ? ".SS" : ".SH"} ${escaped(heading)}`,
      ...(text === undefined ? [] : [escaped(text)]),
      ...(lines.length === 0 ? [] : [".PP", ".nf", ...lines.map(escaped), ".fi"]),
      ...rows.flatMap(([name, meaning]) => [".TP", `.B ${escaped(name.trim())}`, escaped(meaning)]),
    ]),
    "",
  ].join("\n");
}

const escaped = (text: string): string =>
  text.replaceAll("\\", "\\e").replaceAll("-", "\\-").replaceAll(/^([.'])/gm, "\\&$1");
