/**
 * `--allow` approves, for one command, work that `policy.allow` or `policy.window` holds back.
 *
 * @module
 */
import type { Chosen } from "../config/config.ts";
import { approving, type WorkKind, workKinds } from "../model/policy/allowed_work.ts";

export type AllowFlag = { readonly allow?: readonly WorkKind[] };

export const allowFlag = {
  kind: "parsed",
  parse: (input: string): readonly WorkKind[] =>
    input.split(",").map((word) => word.trim()).flatMap((word) => {
      const kinds = workKinds.filter((kind) => word === "all" || word === kind);
      if (kinds.length > 0) return kinds;
      throw new RangeError(`it must be all, or a comma-separated list of ${workKinds.join(", ")}`);
    }),
  optional: true,
  placeholder: "KINDS",
  brief: "Permit these kinds of work, or all, despite policy.allow and policy.window",
} as const;

export const withApproved = (services: readonly Chosen[], { allow }: AllowFlag): readonly Chosen[] =>
  allow === undefined ? services : services.map(({ config, service }) => ({
    config,
    service: { ...service, policy: { ...approving(service.policy, allow), approved: allow } },
  }));
