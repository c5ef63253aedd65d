/**
 * Verifies a plugin's report of "no data" against other facts of the node (S3). That report leads to the removal of a
 * member, and one wrong file name in a plugin is enough to produce it.
 *
 * @module
 */
import type { Asks, NodeReading, Service } from "../playbook/contract/plugin.ts";

const NAMED_FILES = 3;

/** Why the data directory cannot count as empty, as a clause; undefined if nothing contradicts that. */
export function contradictionOfEmpty(
  asks: Asks,
  { view, volatile, impostor }: Pick<NodeReading, "view" | "volatile" | "impostor">,
  { dataPattern = /./ }: Pick<Service, "dataPattern">,
  isLatched: boolean,
): string | undefined {
  const listing = asks["data-files"];
  if (listing === undefined) return undefined;
  if (listing.code !== 0) return "the directory could not be listed";
  const files = listing.out.split("\n").filter((file) => file !== "" && file.search(dataPattern) >= 0);
  if (files.length > 0) {
    return `the directory holds ${files.slice(0, NAMED_FILES).join(", ")}${
      files.length > NAMED_FILES ? " and more" : ""
    }`;
  }
  // A member can keep serving from deleted files, so serving does not contradict an empty directory if a latch proves
  // that its data was here.
  const wasDeleted = isLatched || asks["deleted-files"]?.code === 0;
  const servesData = view?.local === "yes" && view.pristine !== "yes";
  const isExplained = wasDeleted || volatile || impostor;
  return servesData && !isExplained ? "its member is serving" : undefined;
}
