/**
 * Draws sentences from the docs, the help and the messages, for a reader to judge:
 * `deno run -A scripts/sentences.ts SEED [COUNT]`. The same seed and sources give the same sentences.
 *
 * @module
 */
import { createHash } from "node:crypto";

interface Sentence {
  readonly file: string;
  readonly text: string;
}

const root = new URL("../", import.meta.url);

function filesIn(folder: string): readonly string[] {
  return [...Deno.readDirSync(new URL(folder, root))].flatMap(({ name, isDirectory }) =>
    isDirectory ? filesIn(`${folder}/${name}`) : [`${folder}/${name}`]
  );
}

/** The prose of a page, without code, tables and headings. */
const proseOf = (markdown: string): readonly string[] =>
  markdown.replaceAll(/^ *```[^]*?^ *```/gm, "").replaceAll(/^[|#].*/gm, "").split(/\n\n|\n *(?:-|\d+\.) /)
    .flatMap((paragraph) => paragraph.replaceAll(/\s+/g, " ").split(/(?<=[.!?]) (?=[A-Z`*])/));

/** String literals that read as prose. Values that are filled in appear as "…". */
function messagesOf(source: string): readonly string[] {
  const code = source.replaceAll(/\/\*[^]*?\*\/|^ *\/\/.*/gm, "").replaceAll(/\$\{[^{}]*\}/g, "…")
    .replaceAll(/["`] \+\s+["`]/g, "");
  return [...code.matchAll(/(?<!\w)["`]((?:[^"`\\\n]|\\.|(?<= )`[^`\n]+`)*)["`]/g)].map(([, text = ""]) =>
    text.replaceAll("\\`", "`")
  )
    .filter((text) => /^[\w…`][^|&<>{}$]*$/.test(text) && /\b(?:the|a|is|are|of|to)\b/.test(text));
}

const [seed, count = "50"] = Deno.args;
if (seed === undefined || !/^[1-9]\d*$/.test(count)) {
  console.error("usage: deno run -A scripts/sentences.ts SEED [COUNT]");
  Deno.exit(64);
}

const pages = ["README.md", ...filesIn("docs")].filter((file) => file.endsWith(".md"));
const sources = ["src", "plugins"].flatMap(filesIn).filter((file) =>
  file.endsWith(".ts") && !file.startsWith("src/sim/")
);
const all = [...pages, ...sources].flatMap((file): readonly Sentence[] =>
  (file.endsWith(".md") ? proseOf : messagesOf)(Deno.readTextFileSync(new URL(file, root)))
    .map((text) => ({ file, text: text.trim() })).filter(({ text }) => text.split(" ").length >= 6)
);
const drawn = all.map((one) => ({
  ...one,
  rank: createHash("sha256").update(`${seed} ${one.file} ${one.text}`).digest("hex"),
}))
  .toSorted((a, b) => a.rank < b.rank ? -1 : 1).slice(0, Number(count));
drawn.forEach(({ file, text }, i) => console.log(`${i + 1}. ${text} (${file})`));
console.log(`\n${drawn.length} of ${all.length} sentences, seed ${seed}`);
