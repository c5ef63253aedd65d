/**
 * The texts of `quorate explain` for rules, procedures, config keys and terms. They are built in, because a management node may have neither
 * docs nor internet.
 *
 * @module
 */
import glossary from "../../../docs/glossary.md" with { type: "text" };
import procedures from "../../../docs/procedures.md" with { type: "text" };
import refusals from "../../../docs/refusals.md" with { type: "text" };
import { nearest } from "../../model/advice/did_you_mean.ts";
import { type Part, reference } from "../../config/reference.ts";
import { caseNames } from "../../model/runs/change.ts";
import { PROCEDURES } from "../../model/advice/advice_steps.ts";
import { ruleNames } from "../../model/problems/refusal.ts";
import { blank, type Line } from "../../report/lines.ts";
import { COLUMNS, definitions, wrap } from "../../report/wrap.ts";
import { configFormat } from "../../manager/registry.ts";

/** The section of docs/refusals.md about a rule. The name is case-insensitive. */
export function ruleText(name: string): readonly Line[] | undefined {
  const rule = ruleNames.find((one) => one.toLowerCase() === name.toLowerCase());
  if (rule === undefined) return undefined;
  const [, section = ""] = refusals.split(new RegExp(`^### ${rule}$`, "m"));
  const [own = ""] = section.split(/^##/m);
  return [[["bold", rule]], ...own.trim().split(/\n\n+|\n(?=- )/).flatMap(paragraph)];
}

/** A section of docs/procedures.md. Its commands are not wrapped, so that they can be pasted. */
export function procedureText(name: string): readonly Line[] | undefined {
  const [introduction = "", ...sections] = procedures.split(/^## /m);
  const section = sections.find((one) => one.startsWith(`${name}\n`))?.slice(name.length);
  if (section === undefined) return undefined;
  const howToRun = introduction.trim().split("\n\n").at(-1);
  const parts = `${howToRun}${section}`.split(/^```.*$/m).flatMap((part, index): readonly Line[] =>
    index % 2 === 0
      ? part.trim().split("\n\n").filter((text) => text !== "").flatMap(paragraph)
      : [blank, ...part.trim().split("\n").map((line): Line => ["    ", ["cyan", line]])]
  );
  return [[["bold", name]], ...parts];
}

const TERMS = new Map(
  glossary.split(/^### /m).slice(1).map((section) => {
    const [term = "", ...rest] = section.split("\n");
    return [term, rest.join("\n").trim()] as const;
  }),
);

/** A term of docs/glossary.md, or all of them for `glossary`. A hyphen may stand for a blank. */
export function termText(name: string): readonly Line[] | undefined {
  const wanted = name.toLowerCase().replaceAll("-", " ");
  const found = [...TERMS].filter(([term]) => wanted === term || wanted === "glossary");
  if (found.length === 0) return undefined;
  return found.flatMap((
    [term, text],
  ): readonly Line[] => [blank, [["bold", term]], ...paragraph(text).slice(1)]).slice(1);
}

/** A paragraph or list item without its Markdown. Links are removed, because their pages are not installed. */
function paragraph(markdown: string): readonly Line[] {
  const isItem = markdown.startsWith("- ");
  const text = markdown.replace(/^- /, "").replaceAll(/\[([^\]]*)\]\([^)]*\)/g, "$1").replaceAll("**", "");
  const lines = wrap(text, COLUMNS - 4);
  if (isItem) return lines.map((line, index) => [index === 0 ? "  - " : "    ", line]);
  return [blank, ...lines.map((line) => ["  ", line])];
}

/** Every config key that matches a name such as `stabilize`, `policy.stabilize` or `services.metadata.policy`. */
export function keyText(name: string): readonly Line[] | undefined {
  const found = keys().filter(({ path }) => matchesPath(name.split("."), path.split(".")));
  if (found.length === 0) return undefined;
  return found.flatMap(({ path, plugin, value, default: usual, about }, index): readonly Line[] => {
    const listsAllPlugins = path === "services.NAME.options";
    const below = keys().filter((one) =>
      one.path.startsWith(`${path}.`) && (listsAllPlugins || one.plugin === plugin)
    );
    const kind = [value, usual === "" || usual === "needed" ? usual : `default ${usual}`].filter((t) =>
      t !== ""
    );
    return [
      ...(index === 0 ? [] : [blank]),
      [["bold", path], [
        "dim",
        `  ${kind.join(", ").replaceAll("`", "")}${plugin === undefined ? "" : `, of ${plugin}`}`,
      ]],
      ...wrap(about, COLUMNS - 2).map((line): Line => ["  ", line]),
      ...(below.length === 0 ? [] : [blank]),
      ...definitions(
        below.map((
          one,
        ) => [one.path.slice(path.length + 1), listsAllPlugins ? `${one.plugin}: ${one.about}` : one.about]),
      ).map((
        line,
      ): Line => [line]),
    ];
  });
}

const keys = () =>
  reference(configFormat).flatMap(({ place, plugin, keys }: Part) =>
    keys.map((key) => ({ ...key, plugin, path: place === "" ? key.name : `${place}.${key.name}` }))
  );

/** Whether the typed words match the end of the path. Any word matches NAME. */
const matchesPath = (typed: readonly string[], path: readonly string[]): boolean =>
  typed.length <= path.length &&
  typed.every((word, index) => {
    const there = path[path.length - typed.length + index];
    return there === word || (there === "NAME" && typed.length > 1);
  });

/** All topics of `quorate explain`. */
export const topics = (): readonly string[] => [
  ...caseNames,
  ...ruleNames,
  ...PROCEDURES,
  "glossary",
  ...[...TERMS.keys()].map((term) => term.replaceAll(" ", "-")),
  ...new Set(keys().map(({ path }) => path.replace(/^(?:services|nodes)\.NAME\./, ""))),
];

/** The error message for an unknown topic. */
export function noTopic(name: string): string {
  const near = nearest(name, [...topics(), ...keys().map(({ path }) => path.replace(/^.*\./, ""))]);
  return `there is no rule, key, case or term named ${name}` +
    (near === undefined ? `; the cases are ${caseNames.join(", ")}` : `, did you mean ${near}?`);
}
