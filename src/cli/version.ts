import about from "../../deno.json" with { type: "json" };

/** The commit of the executable. The bundler defines it. */
declare const QUORATE_COMMIT: string;

export const VERSION: string = about.version;

/** How Quorate was built: `scripts/compile.ts` makes two kinds of executables. */
type BuildKind = "deno compile" | "self-extracting" | "from source";

/** False when running from source, and after a manual `deno compile`, which embeds the sources instead of a bundle. */
const IS_BUNDLED = typeof QUORATE_COMMIT !== "undefined";

function buildKind(): BuildKind {
  if (Deno.build.standalone) return "deno compile";
  return IS_BUNDLED ? "self-extracting" : "from source";
}

export const KIND: BuildKind = buildKind();

/** What `quorate --version` prints. */
export function versionText(): string {
  const commit = IS_BUNDLED ? `commit ${QUORATE_COMMIT}, ` : "";
  return `quorate ${VERSION} (${commit}Deno ${Deno.version.deno}, ${KIND})`;
}
