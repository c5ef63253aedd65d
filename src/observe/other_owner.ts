/**
 * Reports the settings files and certificates that another tool owns, for `init` and `audit`. It forbids no change.
 *
 * @module
 */
import type { Observation } from "../model/facts/observation.ts";
import { generatedOn, generatedText, memberFacts, sharedCertificates, toolOf } from "../model/facts/owner.ts";
import type { Problem } from "../model/problems/problem.ts";

export const hasGeneratedFiles = (seen: Observation): boolean => generatedOn(memberFacts(seen)).length > 0;

export const ownerProblems = (seen: Observation): readonly Problem[] => [
  ...generatedOn(memberFacts(seen)).map(([generated, nodes]) => ({
    nodes,
    evidence: `${
      generatedText(generated, nodes)
    }. Adoption, repairs, backups and restarts leave that file as it is${
      generated.listsMembers ? ", but a change of the members has to edit its list of servers" : ""
    }`,
    unblock: `change its settings in ${
      toolOf(generated)
    }. After a change of the members, give that tool the output of \`quorate inventory\``,
  })),
  ...sharedCertificates(seen).map(({ path, nodes }) => ({
    nodes,
    evidence: `${
      nodes.join(", ")
    } share one certificate (${path}). The tool that copies it would overwrite one that Quorate issues`,
    unblock:
      "leave options.tls.issue unset. Before a new node joins, let that tool issue a certificate that names the node",
  })),
];
