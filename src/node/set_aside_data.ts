/**
 * Reads the list of old data directories that were set aside on a node.
 *
 * @module
 */
import type { Aside } from "../model/facts/node.ts";
import type { Asked, Service } from "../playbook/contract/plugin.ts";

/** `.quorate-TIME-CLUSTER-MEMBER`, as `quorate_set_aside` writes it. The cluster id may be a UUID. */
const SUFFIX =
  /\.quorate-(\d{8}T\d{6}Z)-([0-9A-Za-z]+|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})-([0-9A-Za-z]+)$/;

/**
 * The set-aside directories on a node, the oldest first. A directory whose name does not match is not Quorate's, and is
 * ignored.
 */
export function readAsides(
  asked: Asked | undefined,
  { namesMembers }: Service,
  times?: Asked,
): readonly Aside[] {
  if (asked?.code !== 0) return [];
  const secondsByPath = new Map(
    [...(times?.out ?? "").matchAll(/^(\d+) (.+)\n/gm)].map(([, seconds, path]) => [path, Number(seconds)]),
  );
  const asides = asked.out.split("\n").flatMap((path): readonly Aside[] => {
    const [, at, clusterId, memberId] = SUFFIX.exec(path) ?? [];
    if (at === undefined || clusterId === undefined || memberId === undefined) return [];
    const seconds = secondsByPath.get(path);
    const written = seconds !== undefined && { writtenMs: 1000 * seconds };
    return [{ path, at, clusterId, memberId, ...written, ...namesMembers && { named: true } }];
  });
  return asides.sort((first, second) => first.at < second.at ? -1 : 1);
}
