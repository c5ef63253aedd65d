/** The tables of docs/proof.md, each between two marks. */

export interface Tables {
  readonly rules: readonly (readonly string[])[];
  readonly bugs: readonly (readonly string[])[];
}

const cell = (text: string): string => text.replaceAll("|", "\\|").replaceAll(/\s+/g, " ").trim();
const table = (head: readonly string[], rows: readonly (readonly string[])[]): string =>
  [head, head.map(() => "---"), ...rows].map((row) => `| ${row.map(cell).join(" | ")} |`).join("\n");

/** The page with new tables. Throws if a mark is not there. */
export function told(page: string, { rules, bugs }: Tables): string {
  const put = (text: string, mark: string, rows: string): string => {
    const [before, , after] = text.split(`<!-- ${mark} -->`);
    if (before === undefined || after === undefined) {
      throw new RangeError(`Cannot find the mark ${mark} twice`);
    }
    return `${before}<!-- ${mark} -->\n\n${rows}\n\n<!-- ${mark} -->${after}`;
  };
  const withRules = put(page, "rules", table(["rule", "switched off", "noticed by"], rules));
  return put(withRules, "bugs", table(["planted bug", "found by"], bugs));
}

/** By what a bug was noticed when the tables were made. */
export function noticedBy(page: string, name: string): string | undefined {
  const row = page.split("\n").find((line) => line.startsWith("|") && line.includes(`| ${cell(name)} `));
  return row?.split(/(?<!\\)\|/).at(-2)?.replaceAll("\\|", "|").trim();
}

/** The seed that noticed it; undefined where something else did. */
export function seedOf(page: string, name: string): number | undefined {
  const seed = /\bseed (\d+): /.exec(noticedBy(page, name) ?? "")?.[1];
  return seed === undefined ? undefined : Number(seed);
}
