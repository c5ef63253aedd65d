import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import config from "../../../deno.json" with { type: "json" };
import npm from "../../../package.json" with { type: "json" };
import { releaseNotes } from "../../../scripts/compile/release_notes.ts";
import { LAST_RELEASE } from "../../unit/released/releases.ts";

const changelog = Deno.readTextFileSync(new URL("../../../CHANGELOG.md", import.meta.url));
const [newest, ...older] = [...changelog.matchAll(/^## \[(.+?)\]/gm)].map(([, name]) => name);

Deno.test("the version is a plain release number only in a release", () => {
  if (newest !== "Unreleased") return assert.equal(config.version, newest);
  assert.match(config.version, /^\d+\.\d+\.\d+-dev$/, "between releases, set the version to NEXT-dev");
  assert.ok(!older.includes(config.version.replace("-dev", "")), "that number is already released");
});

// A release cannot contain its own commit hash, so the first change after the release adds the hash.
Deno.test("the tests of earlier releases include the last one", () => {
  assert.equal(LAST_RELEASE.version, older[0], "see the section Release of CONTRIBUTING.md");
  assert.ok(
    existsSync(new URL(`../../unit/released/journal-${LAST_RELEASE.commit}.jsonl.gz`, import.meta.url)),
  );
});

Deno.test("the npm package has the same version as the executable", () =>
  assert.equal(npm.version, config.version));

Deno.test("the notes of a release are its section of the changelog", () => {
  const text = "# Changelog\n\n## [Unreleased]\n\n### Added\n\n## [0.1.0]\n\n### Fixed\n";
  assert.deepEqual(["0.2.0-dev", "0.1.0", "0.2.0"].map((one) => releaseNotes(text, one)), [
    "### Added\n\n",
    "### Fixed\n",
    undefined,
  ]);
});
