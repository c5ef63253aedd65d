/**
 * Reads the list of old data directories that were set aside on a node.
 *
 * @module
 */
import type { Aside } from "../model/node.ts";
import type { Asked, Service } from "../playbook/contract/plugin.ts";

/** The names that `quorate_set_aside` gives; a name of another form is somebody else's, and is left alone. */
export function readAsides(asked: Asked | undefined, { namesMembers }: Service): readonly Aside[] {
  return (asked?.code === 0 ? asked.out.split("\n") : []).flatMap((path): readonly Aside[] => {
    const found =
      /\.quorate-(\d{8}T\d{6}Z)-([0-9A-Za-z]+|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})-([0-9A-Za-z]+)$/
        .exec(path);
    const [, at, clusterId, memberId] = found ?? [];
    return at === undefined || clusterId === undefined || memberId === undefined
      ? []
      : [{ path, at, clusterId, memberId, ...(namesMembers ? { named: true as const } : {}) }];
  }).sort((a, b) => a.at < b.at ? -1 : 1);
}
