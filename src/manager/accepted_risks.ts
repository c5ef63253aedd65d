/**
 * Runs a pass again after an operator has accepted one of its objections. The question comes between two passes, so that no
 * lock waits for the answer, and the nodes are checked again after it.
 *
 * @module
 */
import { caseTraits, isCase } from "../model/runs/change.ts";
import { acceptedText, alertAccepted } from "../alerts/accepted_risk.ts";
import type { Work } from "../features/job.ts";
import type { Refusal } from "../model/problems/refusal.ts";
import { Acceptances, type Risk } from "../model/problems/risk.ts";
import { type ServiceState, stateAtCheck } from "../model/problems/service_state.ts";
import type { Manager } from "./manager.ts";

type RiskyRefusal = Refusal & { readonly risk: Risk };

/** The operator of a command with `--accept`. */
export interface AcceptingOperator {
  /** The operator's name, such as "ops@mgmt". */
  readonly name: string;
  accepts(service: string, refusal: RiskyRefusal): boolean;
}

/**
 * Runs the pass, and repeats it each time that the operator accepts an objection. Returns the exit code of the last
 * pass.
 */
export async function passAccepting(
  manager: Manager,
  work: Work,
  pass: Parameters<Manager["pass"]>[1],
  operator: AcceptingOperator | undefined,
): Promise<number> {
  if (operator === undefined) return await manager.pass(work, pass);
  const byService = new Map<string, { readonly accepted: Acceptances; unrecorded: RiskyRefusal[] }>();
  const states = new Map<string, ServiceState>();
  let { request } = pass;
  for (;;) {
    const objections = new Map<string, readonly RiskyRefusal[]>();
    const code = await manager.pass(async (run, emit) => {
      const { name } = run.service;
      const { accepted, unrecorded = [] } = byService.get(name) ?? {};
      for (const refusal of unrecorded.splice(0)) {
        const text = acceptedText(operator.name, refusal);
        emit({ event: "warned", text, accepted: refusal.risk });
        const about = { service: name, run: run.id ?? "", text, refusal, state: states.get(name) };
        const { dir, warn } = manager.settings;
        for (const error of await alertAccepted(run.config?.alerts, about, dir)) warn(error);
      }
      return await work({ ...run, accepted }, (happening) => {
        if (happening.event === "observed") states.set(name, stateAtCheck(happening));
        if (happening.event === "refused") objections.set(name, happening.refusals.filter(hasRisk));
        // Drop the request to rebuild once it is done. Otherwise the next pass would set the new data aside again.
        if (
          happening.event === "changeDone" && request?.do === "rebuild" && isCase(happening.case) &&
          caseTraits(happening.case).renewsData
        ) {
          request = undefined;
        }
        emit(happening);
      });
    }, { ...pass, request });
    if (pass.stop.aborted) return code;
    let isAnyAccepted = false;
    for (const [service, refusals] of objections) {
      // Stop at the first accepted objection, because the change that follows may make the others obsolete.
      const refusal = refusals.find((one) => operator.accepts(service, one));
      if (refusal === undefined) continue;
      const { accepted = new Acceptances() } = byService.get(service) ?? {};
      accepted.add(refusal.risk);
      byService.set(service, { accepted, unrecorded: [refusal] });
      isAnyAccepted = true;
    }
    if (!isAnyAccepted) return code;
  }
}

const hasRisk = (refusal: Refusal): refusal is RiskyRefusal => refusal.risk !== undefined;
