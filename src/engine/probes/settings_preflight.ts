/**
 * Tests the config's free-form settings with the service before a change writes them. A setting that the service
 * ignores would restart every member for nothing. If the service rejects a value, the refusal blames the config, not
 * the node.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import { nearest } from "../../model/advice/did_you_mean.ts";
import type { Change } from "../../model/runs/change.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { isSecret, type Settings } from "../../model/settings/settings.ts";
import { preambleFor } from "../../node/shell.ts";
import { restartPreflightCommand } from "../../plan/restart_preflight.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import { renderCommand } from "../../playbook/dsl/render.ts";
import type { ServiceRun } from "../outside.ts";
import { type SettingsTest, settingsTestsOf } from "../../playbook/contract/node_tests.ts";

const TIMEOUT_MS = 120_000;

interface SettingsVerdict {
  readonly refusal?: Refusal;
  readonly warning?: string;
}

/** The settings of the config that a change writes on a node, and that the node does not have yet. */
interface Written {
  readonly test: SettingsTest;
  readonly node: HostNode;
  readonly settings: Settings;
}

function nodeToAsk(change: Change): HostNode | undefined {
  if (change.case === "bootstrap") return change.nodes[0];
  return "node" in change ? change.node : undefined;
}

function writtenBy(
  { service, target, outside }: ServiceRun,
  change: Change,
  seen: Observation,
): readonly Written[] {
  const node = nodeToAsk(change);
  if (!node || !outside.ask || target.policy.skipStartCheck) return [];
  const present = seen.nodes[node.name]?.settings ?? {};
  return settingsTestsOf(placedOn(service, node)).flatMap((test) => {
    const fresh = Object.entries(service.writes?.(change, node, seen) ?? {})
      .filter(([key, value]) => test.keys.includes(key) && present[key] !== value);
    return fresh.length === 0 ? [] : [{ test, node, settings: Object.fromEntries(fresh) }];
  });
}

/**
 * Tests the settings before the first step of a change. The test never delays a repair, and an ignored setting does not
 * block a join.
 */
export async function testSettings(
  run: ServiceRun,
  change: Change,
  seen: Observation,
): Promise<SettingsVerdict> {
  const isTested = change.case === "add" || (change.case === "bootstrap" && seen.state !== "held") ||
    (change.case === "repairConfig" && !change.latchOnly);
  if (!isTested) return {};
  const warnings: string[] = [];
  for (const written of writtenBy(run, change, seen)) {
    const { rejected, ignored, warning } = await ask(run, written);
    if (rejected !== undefined) return { refusal: rejected };
    if (ignored !== undefined && change.case !== "add") return { refusal: ignored };
    if (ignored !== undefined) warnings.push(`${ignored.evidence}; the join continues`);
    if (warning !== undefined) warnings.push(warning);
  }
  return warnings.length === 0 ? {} : { warning: warnings.join("; ") };
}

async function ask(
  { service, outside }: ServiceRun,
  { test, node, settings }: Written,
): Promise<{ readonly rejected?: Refusal; readonly ignored?: Refusal; readonly warning?: string }> {
  const keys = Object.keys(settings);
  const asks = await outside.ask?.(service, node, test.ask(node, settings), TIMEOUT_MS);
  const answer = asks === undefined ? { untested: "the node did not answer" } : test.read(asks, settings);
  if ("untested" in answer) {
    return {
      warning: `whether ${service.plugin} knows ${
        keys.join(", ")
      } was not checked on ${node.name}: ${answer.untested}`,
    };
  }
  const { ignored, known, rejected } = answer;
  const [first] = ignored;
  const [names, pronoun] = ignored.length > 1 ? ["those names", "them"] : ["that name", "it"];
  const renames = ignored.flatMap((key) => {
    const meant = nearest(key, known) ??
      known.find((one) => one.endsWith(`.${key}`) || key.endsWith(`.${one}`));
    return meant === undefined ? [] : ` (did you mean ${meant}${ignored.length > 1 ? ` for ${key}` : ""}?)`;
  });
  return {
    ...rejected !== undefined && {
      rejected: inConfig(
        keys,
        `${service.plugin} rejects a value in ${test.option}: ${withoutSecrets(rejected, settings)}`,
        advise(
          { correct: `that value under ${test.option} in the config` },
          { note: "no member was touched" },
        ),
      ),
    },
    ...first !== undefined && {
      ignored: inConfig(
        ignored,
        `${service.plugin} has no setting ${ignored.join(", ")}, and would ignore ${pronoun}${
          renames.join("")
        }`,
        advise(
          { correct: `${names} under ${test.option}` },
          "or",
          { removeKey: pronoun },
          { if: "an extension of the service reads it", set: "policy.startCheck: false for one apply" },
        ),
      ),
    },
  };
}

const withoutSecrets = (text: string, settings: Settings): string =>
  Object.entries(settings).reduce(
    (all, [key, value]) => isSecret(key, value) ? all.replaceAll(value, "…") : all,
    text,
  );

/** A refusal that blames these keys of the config. It names no node, so it is reported once for all members. */
const inConfig = (keys: readonly string[], evidence: string, unblock: AdviceText): Refusal => ({
  rule: "S12",
  evidence,
  unblock,
  reason: { kind: "unsupported", what: "configuredSetting", setting: keys.join(",") },
  preconditions: [{ kind: "configured", key: "options" }],
});

/**
 * After a failed preflight on a node: returns a refusal that blames the config's settings, if they are the cause. That
 * is proven if a running member passes the same test without the new settings.
 */
export async function causeInConfig(
  run: ServiceRun,
  change: Change,
  seen: Observation,
  { rule, reason, evidence }: Refusal,
): Promise<Refusal | undefined> {
  const isOfStart = rule === "S12" && reason?.kind === "unsupported" && reason.what === "start";
  if (!isOfStart) return undefined;
  for (const written of writtenBy(run, change, seen)) {
    const cause = await causeAmong(run, change, seen, written, evidence);
    if (cause !== undefined) return cause;
  }
  return undefined;
}

async function causeAmong(
  run: ServiceRun,
  change: Change,
  seen: Observation,
  written: Written,
  evidence: string,
): Promise<Refusal | undefined> {
  const { node, settings } = written;
  const keys = Object.keys(settings);
  if (change.case !== "repairConfig") return (await ask(run, written)).rejected;
  if (memberOn(seen, node.name)?.health !== "healthy") return undefined;
  const placed = placedOn(run.service, node);
  const test = (to: Settings): string =>
    renderCommand(restartPreflightCommand(placed, node, seen, { settings: to }), () => "");
  const others = Object.fromEntries(Object.entries(change.settings).filter(([key]) => !(key in settings)));
  // If the preflight is the same with and without the new settings, they cannot be the cause.
  if (test(others) === test(change.settings)) return undefined;
  const reply = await run.outside.fleet.run(node.name, preambleFor(test(others), placed) + test(others), {
    timeoutMs: TIMEOUT_MS,
  });
  return reply.kind !== "exited" || reply.code !== 0 ? undefined : inConfig(
    keys,
    withoutSecrets(evidence, settings),
    advise(
      { correct: `${keys.join(", ")} under ${written.test.option} in the config` },
      "or",
      Object.values(settings).some((value) => value.includes("/")) &&
        { correct: "the file that it names", on: node.name },
      ".",
      { note: "the member passes the same test with its present settings; no member was touched" },
    ),
  );
}
