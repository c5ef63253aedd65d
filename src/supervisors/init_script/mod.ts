/**
 * systemd as the supervisor of a service that an init script starts. Nodes that have a real unit are treated as usual.
 *
 * @module
 */
import { quote } from "../../playbook/dsl/render.ts";
import type { Supervisor } from "../../playbook/contract/supervisor.ts";
import { systemd } from "../systemd/mod.ts";
import overrides from "./overrides.sh" with { type: "text" };

const byUser = new Map<string, Supervisor>();

/**
 * The supervisor for a service that an init script starts. `user` is the user to whom the script switches, which the
 * generated unit does not name.
 */
export function initScriptSupervisor(user: string): Supervisor {
  const supervisor = byUser.get(user) ?? {
    ...systemd,
    logs:
      "the service's own log file; the journal may lack the output of a process that an init script starts",
    overrides: `${overrides}\ninit_script_user() {\n\techo ${quote(user)}\n}\n`,
  };
  byUser.set(user, supervisor);
  return supervisor;
}
