/**
 * Replaces every human-readable message with the same placeholder, in the copy of the source in which it
 * runs. Code that still behaves as before cannot depend on those messages. Usage: `deno run -A
 * test/sim/reword.ts`.
 */
import ts from "typescript";

/**
 * The properties that hold human-readable messages. A value that is not text, such as a node's `trouble`
 * object, is kept.
 */
const TEXTS = new Set(["evidence", "unblock", "why", "detail", "trouble", "title"]);
const [BEFORE, AFTER] = ['((t) => typeof t === "string" && t !== "" ? "words" : t)(', ")"];

/** Returns the file with its messages replaced, and the number of replacements. */
export function reword(path: string, text: string): { readonly text: string; readonly count: number } {
  const file = ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);
  const put: { readonly at: number; readonly what: string }[] = [];
  const wrap = (value: ts.Node, before = BEFORE): void => {
    put.push({ at: value.getStart(), what: before }, { at: value.end, what: AFTER });
  };
  const visit = (node: ts.Node): void => {
    if (ts.isShorthandPropertyAssignment(node) && TEXTS.has(node.name.text)) {
      wrap(node.name, `${node.name.text}: ${BEFORE}`);
    } else if (ts.isPropertyAssignment(node) && ts.isIdentifier(node.name) && TEXTS.has(node.name.text)) {
      wrap(node.initializer);
    }
    ts.forEachChild(node, visit);
  };
  visit(file);
  const changed = put.toSorted((a, b) => b.at - a.at).reduce(
    (sum, { at, what }) => sum.slice(0, at) + what + sum.slice(at),
    text,
  );
  return { text: changed, count: put.length / 2 };
}

async function everyFile(folder: string): Promise<number> {
  let count = 0;
  for await (const { name, isDirectory } of Deno.readDir(folder)) {
    const path = `${folder}/${name}`;
    if (isDirectory) count += await everyFile(path);
    else if (name.endsWith(".ts")) {
      const changed = reword(path, await Deno.readTextFile(path));
      await Deno.writeTextFile(path, changed.text);
      count += changed.count;
    }
  }
  return count;
}

if (import.meta.main) console.log(await everyFile("src") + await everyFile("plugins"));
