/**
 * The steps that configure and name a new ensemble. The one-time token of the bootstrap becomes its name.
 *
 * @module
 */
import { anyVoter, type ChangeOf, configureNewStep, type HostNode, nothing, run, sh, step } from "quorate";
import { isAuthenticated, nameAcl } from "./adopt/ensemble_name.ts";
import { configureCommand } from "./configure_steps.ts";
import { type Context, layout, through } from "./context.ts";
import { isStatic, serverSpec } from "./options.ts";

/** Ids follow from the names, so that a resumed bootstrap keeps them, whatever the order of the members in the config. */
const inOrder = ({ desired }: Context): readonly HostNode[] =>
  desired.toSorted((a, b) => a.name < b.name ? -1 : 1);

const serversOf = (c: Context): string =>
  inOrder(c).map((n, at) => `server.${at + 1}=${serverSpec(n, "participant", c.options)}`).join(" ");

export function configureNew(n: HostNode, c: Context, { token }: ChangeOf<"bootstrap">) {
  const id = inOrder(c).findIndex(({ name }) => name === n.name) + 1;
  return [configureNewStep(n, layout(c), configureCommand(n, c, id, token, serversOf(c)))];
}

export function nameNewEnsemble(c: Context, { token }: ChangeOf<"bootstrap">) {
  const o = c.options;
  // Without credentials in the options, the unit shows whether a static ensemble has a super user.
  const acl = isAuthenticated(o) ? sh` ${nameAcl(o)}` : sh``;
  const command = isStatic(o)
    ? sh`zk_intended=${serversOf(c)} && zk_name_static ${token} ${c.service} ${o.unit}${acl}`
    : sh`zk_name ${token} ${c.desired.length}`;
  return [
    step("name-ensemble", run(through(c, command)), {
      title: "write the ensemble's name into the znode /quorate",
      on: anyVoter(),
      effect: nothing,
      idempotent: true,
      retry: { forMs: 20_000, everyMs: 500 },
    }),
  ];
}
