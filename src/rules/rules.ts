/**
 * The one list of rules, in the order in which their objections are reported. `src/classify/objections.ts` evaluates it for
 * every command. To add a rule, write its function in a file of a folder here, and add one line here.
 *
 * The step runner also judges the effect of each step right before it runs (`steps/effects.ts`).
 *
 * @module
 */
import { endangersQuorum } from "./quorum/changes.ts";
import { needsWholeConfig } from "./policy/cut_off_config.ts";
import { touchesForeignUnit } from "./hosts/foreign_unit.ts";
import {
  cannotBeKeptOut,
  leavesAsWitness,
  leavesInMaintenance,
  leavesTooSoon,
} from "./membership/leaving.ts";
import { full, heldByPerson, lacksRoom, unfit } from "./hosts/node_fit.ts";
import { breaksServiceLimit } from "./plugin_objection.ts";
import { forbidsExpiredRestart } from "./quorum/s06_expired_restart.ts";
import { forbidsHostWork } from "./quorum/s06_maintenance.ts";
import { reliesOnRecoveredVoter } from "./quorum/s06_recent_outage.ts";
import { revertedTwice } from "./steps/reverted_settings.ts";
import type { Rule } from "./rule.ts";
import { shrinksBelowMinimum } from "./policy/s10_shrink.ts";
import { joinsUnlikePeers } from "./membership/s12_joiner_settings.ts";
import { mightNotReturn } from "./hosts/s12_restart_preflight.ts";
import { afterUndeclaredEffect } from "./steps/s13_undeclared_effect.ts";
import { notAllowed } from "./policy/s23_allowed_work.ts";
import { outsidePlan } from "./policy/s23_approved_plan.ts";
import { paused, readOnly } from "./policy/s23_paused.ts";
import { outsideWindow } from "./policy/s23_window.ts";
import { restsOnUncheckedState } from "./quorum/s24_unchecked.ts";
import { copiesLeaderInDoubt, dropsCopyInDoubt, noAgreedData } from "./data/s27_diverged.ts";
import { waitsForStability } from "./quorum/s30_unstable.ts";
import { discardsAfterRollback } from "./data/s32_rollback.ts";
import { unclearCluster } from "./identity/unclear_cluster.ts";
import { removesLastAddress } from "./clients/s31_last_address.ts";
import { formatsOtherDisk } from "./identity/s03_recorded_disks.ts";
import { afterOwnCluster } from "./identity/s03_stopped_joiner.ts";
import { usesPossibleCopy } from "./identity/s03_possible_copy.ts";

export const rules: Rule[] = [
  // `recover` and `forget` resolve doubts about the cluster's identity, and have their own proofs. Work on a host
  // touches no data.
  { about: "cluster", check: unclearCluster, except: ["recovery", "forget", "hostWork"] },
  // For the loop, `endangersQuorum` includes S27, and permits the changes that discard diverged data.
  { about: "cluster", check: noAgreedData, only: ["backup"] },

  { about: "node", check: unfit },
  { about: "start", check: full },
  { about: "start", check: (node, facts) => facts && heldByPerson(node, facts, "masked") },

  { about: "leaving", check: leavesInMaintenance },
  { about: "leaving", check: cannotBeKeptOut },
  { about: "leaving", check: leavesTooSoon },
  { about: "leaving", check: leavesAsWitness },

  // A read-only service still gets its backups, and does not block the reboot of a host that it does not use.
  {
    about: "change",
    check: ({ target }, change) => readOnly(target, change),
    isFinal: true,
    except: ["backup", "hostWork"],
  },
  { about: "change", check: restsOnUncheckedState, isFinal: true, only: ["loop", "backup"] },
  { about: "change", check: afterUndeclaredEffect, isFinal: true, only: ["loop"] },
  { about: "change", check: discardsAfterRollback, isFinal: true, only: ["loop"] },
  { about: "change", check: touchesForeignUnit, isFinal: true },
  { about: "change", check: usesPossibleCopy, isFinal: true },
  { about: "change", check: afterOwnCluster, isFinal: true, only: ["loop"] },
  { about: "change", check: forbidsExpiredRestart, only: ["expiredRestart"] },
  { about: "change", check: forbidsHostWork, only: ["hostWork"] },
  { about: "change", check: breaksServiceLimit },
  // The other paths stop no voter, or run when there is no quorum to protect.
  { about: "change", check: endangersQuorum, only: ["loop", "expiredRestart"] },
  { about: "change", check: dropsCopyInDoubt, only: ["loop"] },
  { about: "change", check: copiesLeaderInDoubt, only: ["loop"] },
  { about: "change", check: formatsOtherDisk, only: ["loop"] },
  // A recovery is exempt, because the prepared data of an interrupted recovery may itself have filled the disk.
  { about: "change", check: lacksRoom, except: ["recovery"] },
  { about: "change", check: revertedTwice },
  { about: "change", check: joinsUnlikePeers, only: ["loop"] },
  // This rule refuses restarts while a certificate has expired, so it must not apply to the renewal of certificates.
  { about: "change", check: mightNotReturn, only: ["loop"] },

  { about: "policy", check: outsidePlan, isFinal: true, only: ["loop"] },
  { about: "policy", check: needsWholeConfig, isFinal: true, only: ["loop", "certificates"] },
  { about: "policy", check: notAllowed, only: ["loop", "certificates"] },
  { about: "policy", check: shrinksBelowMinimum, only: ["loop"] },
  { about: "policy", check: outsideWindow, isFinal: true, only: ["loop"] },
  { about: "policy", check: removesLastAddress, only: ["loop"], risk: "strandedClient" },
  { about: "policy", check: reliesOnRecoveredVoter, only: ["loop"] },
  { about: "policy", check: waitsForStability, only: ["loop"], risk: "instability" },

  // Backups and an operator's commands continue during a pause.
  { about: "pause", check: ({ target, seen }) => paused(target, seen), only: ["loop", "certificates"] },
];
