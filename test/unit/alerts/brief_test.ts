/** An alert about trouble has the state, what is wrong, and one whole action. */
import assert from "node:assert/strict";
import { messageOf } from "../../../src/alerts/message.ts";
import type { RunSummary } from "../../../src/alerts/run_summary.ts";
import { serviceAlerts } from "../../../src/alerts/service_alerts.ts";
import { afterDelivery } from "../../../src/alerts/incident.ts";
import { broken } from "../../../src/model/problems/protection.ts";
import type { Refusal } from "../../../src/model/problems/refusal.ts";
import { ends, World, world } from "../engine/world.ts";
import { runs } from "../report/samples.ts";
import { hostDown, summaryOf } from "./receiver.ts";

const ABOUT = { host: "mg", fingerprint: "f" };
const filler = (words: number): string => "word ".repeat(words).trim();
const refusal = (evidence: string, unblock: string): Refusal => ({ rule: "playbook", evidence, unblock });
const refusedBy = (...refusals: readonly Refusal[]): RunSummary => ({ ...summaryOf(hostDown), refusals });

Deno.test("an action is sent whole and with its evidence, or the text refers to status", () => {
  const shown = new Set<boolean>();
  for (let evidenceWords = 0; evidenceWords < 60; evidenceWords += 5) {
    for (let conditionWords = 0; conditionWords < 60; conditionWords += 5) {
      const one = refusal(
        `n2 has ${filler(evidenceWords)} a copy`,
        `use it. But only ${filler(conditionWords)} if n1 is off`,
      );
      const { text, details = "", refusals } = messageOf("refusal", refusedBy(one), ABOUT);
      const hasAction = text.includes("Use it");
      shown.add(hasAction);
      assert.match(
        text,
        hasAction
          ? /n2 has .*a copy\. Next: Use it.*if n1 is off\./
          : /Next: See `quorate status metadata`\./,
      );
      assert.ok(text.split(/ +/).length <= 60, text);
      assert.ok(details.includes(one.unblock) && details.includes(one.evidence));
      assert.deepEqual(refusals, [one]);
    }
  }
  assert.equal(shown.size, 2);
});

Deno.test("a further problem of an open incident is the subject of its alert", () => {
  const options = {
    channels: ["command"],
    on: () => ["refusal"] as const,
    host: "mg",
    alertAfterMs: 0,
  } as const;
  const [old, added] = [
    refusal("the disk is slow", "replace the disk"),
    refusal("the clock is wrong", "set the clock"),
  ];
  const first = serviceAlerts(undefined, refusedBy(old), options);
  const { alerts } = serviceAlerts(
    afterDelivery(first, new Set(first.alerts)),
    refusedBy(old, added),
    options,
  );
  assert.match(
    alerts[0]?.message.text ?? "",
    /The clock is wrong\. Next: Set the clock\. Also: 1 further problem\./,
  );
});

Deno.test("under readOnly, the alert for a crashed member says to start it", async () => {
  const { target } = world("n1 n2 n3");
  const site = new World(
    { ...target, policy: { ...target.policy, readOnly: "managed by hand" } },
    "n1 n2 n3",
  );
  site.kill("n3");
  await ends(site, "refused");
  assert.match(
    messageOf("refusal", summaryOf(site.events), ABOUT).text,
    /Next: Start the service on n3 by hand, with the data that it last used in this cluster\. \(quorate on mg\)$/,
  );
});

Deno.test("an alert about the service is not led by a problem that a protection reports", () => {
  const [ofCa, own] = [
    refusal("the CA is missing", "restore the CA"),
    refusal("the unit is masked", "unmask it"),
  ];
  const protections = [{ name: "ca", ...broken("no CA", [{ ...ofCa, subject: "ca" }]) } as const];
  const { text } = messageOf("refusal", { ...refusedBy(ofCa, own), protections }, ABOUT);
  assert.match(text, /failure\. The unit is masked\. Next: Unmask it\. \(quorate on mg\)$/);
});

Deno.test("the alert for a step with a long output quotes the member's error, or else the whole output", () => {
  const failed = summaryOf(runs.failed);
  assert.ok(failed.failure);
  const summary = { ...failed, failure: { ...failed.failure, output: `${filler(60)} port in use` } };
  assert.match(messageOf("failure", summary, ABOUT).text, /word port in use\. Next: See `quorate journal /);
  const diagnoses = [{
    node: failed.failure.on,
    findings: [],
    peers: [],
    gaps: [],
    lead: { error: "cannot bind" },
  }];
  assert.match(
    messageOf("failure", { ...summary, diagnoses }, ABOUT).text,
    /\): cannot bind\. Next: See the service's log/,
  );
});

Deno.test("a finished repair is reported as completed, although a later change has failed", () => {
  const [rejoin, removal] = [{ case: "repairWiped", subject: "n5" }, { case: "remove", subject: "n4" }];
  const summary: RunSummary = {
    ...refusedBy(),
    done: [rejoin],
    end: { outcome: "failed", changed: 1, ms: 1 },
  };
  const textOf = (...changes: RunSummary["changes"]) =>
    messageOf("change", { ...summary, changes }, ABOUT).text;
  assert.match(textOf(rejoin), /Completed: rejoin n5 after data loss\.(?! In progress)/);
  assert.match(textOf(rejoin, removal), /Completed: rejoin n5 after data loss\. In progress: remove n4\./);
});
