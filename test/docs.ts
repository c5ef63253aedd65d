/** Extracts the shell commands from the pages in docs/, so that tests can run them. */

/**
 * The commands of the README's "Get started" with which tests on hosts adopt a cluster. They are repeated here, so that an edit of
 * the README's prose does not void the results of those tests. test/files/readme_test.ts compares them with the README.
 */
export const ADOPTION_COMMANDS = ["quorate init --from n1", "quorate plan", "quorate apply"] as const;

export interface Snippet {
  /** The nearest heading above the block. */
  readonly heading: string;
  readonly text: string;
}

/** The blocks of a page that are marked `sh`, in their order. */
export function shellOf(page: string): readonly Snippet[] {
  let heading = "";
  const snippets: Snippet[] = [];
  for (const [, title, text] of page.matchAll(/^#+ (.*)$|^```sh\n([\s\S]*?)^```$/gm)) {
    if (title !== undefined) heading = title;
    else if (text !== undefined) snippets.push({ heading, text });
  }
  return snippets;
}
