import about from "../../deno.json" with { type: "json" };

/** The commit of the executable. The bundler defines it. */
declare const QUORATE_COMMIT: string;

export const VERSION: string = about.version;

/** How Quorate was built: `scripts/compile.ts` makes two kinds of executables. */
type BuildKind = "deno compile" | "self-extracting" | "from source";
const EXECUTABLE_KIND: BuildKind = Deno.build.standalone ? "deno compile" : "self-extracting";
export const KIND: BuildKind = typeof QUORATE_COMMIT === "undefined" ? "from source" : EXECUTABLE_KIND;

/** What `quorate --version` prints. */
export function versionText(): string {
  const commit = KIND === "from source" ? "" : `commit ${QUORATE_COMMIT}, `;
  return `quorate ${VERSION} (${commit}Deno ${Deno.version.deno}, ${KIND})`;
}
