/** A playbook's veto that never ends, because every command on the simulated management node succeeds. */
import { answers, management, notNow, sh } from "quorate";

export const VETO_REASON = "the import is running";
export const VETO = notNow(VETO_REASON, answers(sh`test -e /run/import.lock`, management));
