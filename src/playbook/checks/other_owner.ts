/**
 * Extends a node check, so that it finds out whether another tool generates the service's settings file.
 *
 * @module
 */
import type { Generated } from "../../model/facts/owner.ts";
import type { SettingsFile } from "../contract/capabilities/configuration.ts";
import type { Service } from "../contract/plugin.ts";
import { quote, terse } from "../dsl/render.ts";
import text from "./other_owner.sh" with { type: "text" };

/** `marked Ansible /etc/default/etcd`: the kind of evidence (in the file, or on the host), the tool or `-`, and the file. */
const GENERATED_ANSWER = /^(marked|host) ([A-Za-z-]+) (\/[ -~]*)$/;

const ownerShell = terse(text);

type Checking = Pick<Service, "check" | "read">;

export function withOwner(own: Checking, { path, variable, listsMembers = false }: SettingsFile): Checking {
  const askDefault = `quorate_check_owner ${quote(path)}`;
  const ask = variable === undefined
    ? askDefault
    : `if [ -n "\${${variable}-}" ]; then quorate_check_owner "$${variable}"; else ${askDefault}; fi`;
  return {
    check: (node, reads) => `${ownerShell}\n${own.check(node, reads)}\n${ask}\n`,
    read(asks, node) {
      const reading = own.read(asks, node);
      const [, how, tool = "", file] = GENERATED_ANSWER.exec(asks.generated?.out ?? "") ?? [];
      if (file === undefined) return reading;
      const generated: Generated = {
        file,
        ...tool !== "-" && { by: tool },
        isMarked: how === "marked",
        listsMembers,
      };
      return { ...reading, details: { ...reading.details, generated } };
    },
  };
}
