/**
 * Keeps a server that began as an observer from sending incomplete data once it leads.
 *
 * Each server keeps its last 500 transactions in memory, and a leader sends from there what another server lacks. Before 3.9.4, an
 * observer stores them under the zxid 0 (Observer.processPacket, fixed by ZOOKEEPER-4925), and a promotion keeps that memory. As a leader,
 * such a server believes that those transactions begin at 0. It sends an empty or lagging server only the latest changes, and that server
 * then serves without the earlier ones.
 *
 * The wrong entries are gone after 500 further transactions. So Quorate uses up that many zxids, with writes that fail:
 *
 * 1. Right after a promotion, once the server follows. That protects every server that returns later, even without Quorate.
 * 2. Before it starts an empty server. That covers a run that was killed after the promotion, and a promotion by an operator.
 *
 * A static server changes its role only by a restart, which discards that memory.
 *
 * @module
 */
import {
  anyVoter,
  below,
  given,
  type HostNode,
  node,
  nothing,
  parseVersion,
  run,
  sh,
  step,
  type Version,
  voters,
} from "quorate";
import { clientWords, type Context } from "./context.ts";
import { isStatic } from "./options.ts";
import { valueOn } from "./settings/given.ts";

const FIXED_IN: Version = [3, 9, 4];
/** `ZKDatabase.DEFAULT_COMMIT_LOG_COUNT`, which is also the minimum. A server keeps one more. */
const KEPT_TRANSACTIONS = 500;

function isAffected({ seen, options }: Context, name: string | undefined): boolean {
  const { view, installed } = seen.nodes[name ?? ""] ?? {};
  const version = parseVersion(view?.version ?? installed);
  return !isStatic(options) && (version === undefined || below(version, FIXED_IN));
}

function displace(context: Context) {
  const configured = Object.values(context.seen.nodes).map((facts) => valueOn(facts, "commitLogCount"));
  const kept = [...configured, context.options.settings.commitLogCount].map((count) => Number(count) || 0);
  return sh`zk_near ${clientWords(context)} && zk_displace ${Math.max(KEPT_TRANSACTIONS, ...kept) + 1}`;
}

const settings = { effect: nothing, idempotent: true, retry: { forMs: 30_000, everyMs: 200 } } as const;

/** The server has its vote already, so a failure must not undo the join. */
export const displaceAfterPromotion = (host: HostNode, context: Context) =>
  given(isAffected(context, host.name), () => [
    step(`displace:${host.name}`, run(displace(context)), {
      title: `displace the transactions that ${host.name} has cached as an observer`,
      on: node(host),
      optional: true,
      ...settings,
    }),
  ]);

export const displaceBeforeEmptyStart = (context: Context) =>
  given(
    voters(context.seen).some((voter) => voter.health === "healthy" && isAffected(context, voter.node)),
    () => [
      step("displace", run(displace(context)), {
        title: "displace the transactions that a former observer may have cached",
        on: anyVoter(),
        ...settings,
      }),
    ],
  );
