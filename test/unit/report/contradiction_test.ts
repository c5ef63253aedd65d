/** A contradiction takes the place of the refusals that rest on it, wherever a run reports them. */
import assert from "node:assert/strict";
import { problemsOf } from "../../../src/alerts/problems.ts";
import { assess } from "../../../src/classify/assessment/assess.ts";
import { refusalsOf } from "../../../src/model/runs/change.ts";
import { ASSESSED, type Event } from "../../../src/model/runs/event.ts";
import { plainText } from "../../../src/report/lines.ts";
import { endingInScreen } from "../../../src/report/refused_run.ts";
import { cluster, down, input, sick, target } from "../core_samples.ts";

const three = target("n1 n2 n3");
const listeners = [{ address: "0.0.0.0", port: 2380, program: "other.service", pid: 77 }];
const state = input(
  three,
  cluster(three, "n1 n2 n3", {
    members: { n3: sick },
    nodes: {
      n3: {
        ...down,
        unit: {
          name: "kv.service",
          load: "loaded",
          active: "inactive",
          enabled: "disabled",
          restarts: 0,
          result: "success",
          mainPid: undefined,
        },
        connections: { own: [], incoming: [], logins: [], outgoing: [], isTruncated: false, listeners },
      },
    },
  }),
);
const assessed = { plugin: "etcd", target: three, seen: state.seen, assessment: assess(state) };
const refusals = refusalsOf(assessed.assessment.verdict);
const about = { service: "kv", run: "1", time: "2026-01-01T00:00:00Z" };
const end = { outcome: "refused", changed: 0, ms: 0 } as const;

Deno.test("apply prints the contradiction, and not the advice that rests on it", () => {
  assert.match(refusals[0]?.unblock ?? "", /systemctl enable/);
  const events: Event[] = [
    { ...about, event: "refused", refusals },
    { ...about, event: "runEnded", ...end, [ASSESSED]: assessed },
  ];
  const filter = endingInScreen({});
  const log = events.flatMap((event) => filter(event, [[refusals[0]?.unblock ?? ""]])).map(plainText).join(
    " ",
  );
  assert.match(log, /other\.service/);
  assert.doesNotMatch(log, /systemctl enable/);
});

Deno.test("the alert is about the contradiction, and is sent as soon as the refusal would be", () => {
  const problems = problemsOf({ ...about, changes: [], done: [], refusals, assessed, end });
  assert.deepEqual(problems.map(({ reason, mayPass }) => [reason?.kind, mayPass]), [[
    "contradiction",
    false,
  ]]);
});
