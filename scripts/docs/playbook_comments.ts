/**
 * Writes what Quorate adds to a playbook into the comment at the top of each built-in playbook.
 *
 * @module
 */
import { ADDITIONS } from "../../src/plan/additions.ts";

/** Paths from the root of the repository. */
export const PLAYBOOK_FILES: readonly string[] = [
  "plugins/ceph-mon/playbook.ts",
  "plugins/etcd/kubeadm/playbook.ts",
  "plugins/etcd/playbook.ts",
  "plugins/kafka-kraft/playbook.ts",
  "plugins/zookeeper/playbook.ts",
  "plugins/zookeeper/static/playbook.ts",
];

const HEADING = " * Quorate itself adds to these lists, in any playbook:\n";
const ENDING =
  " * Reboots, backups, certificates and `forget` are the same for every service, and are not listed.\n";
const MODULE_TAG = " *\n * @module\n";

/** A list item of at most 110 columns. */
function listItem(text: string): string {
  const lines = text.match(/\S.{0,104}(?= |$)/g) ?? [];
  return ` * - ${lines.join("\n *   ")}\n`;
}

/** The source of a playbook, with the current list between the heading and the end of its first comment. */
export function withAdditionsComment(source: string): string {
  const start = source.indexOf(HEADING);
  const end = source.indexOf(MODULE_TAG, start);
  if (start < 0 || end < 0) throw new Error(`the playbook's first comment lacks the line:${HEADING}`);
  const items = ADDITIONS.map(({ text }) => listItem(text)).join("");
  return `${source.slice(0, start)}${HEADING}${items} *\n${ENDING}${source.slice(end)}`;
}
