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
const sortedMembers = ({ desired }: Context): readonly HostNode[] =>
  desired.toSorted((a, b) => a.name < b.name ? -1 : 1);

/** The `server.N` lines of the new ensemble, separated by spaces. */
function serversOf(context: Context): string {
  const addresses = sortedMembers(context).map((node) => serverSpec(node, "participant", context.options));
  return addresses.map((address, index) => `server.${index + 1}=${address}`).join(" ");
}

export function configureNew(node: HostNode, context: Context, { token }: ChangeOf<"bootstrap">) {
  const id = sortedMembers(context).findIndex(({ name }) => name === node.name) + 1;
  return [
    configureNewStep(node, layout(context), configureCommand(node, context, id, token, serversOf(context))),
  ];
}

export function nameNewEnsemble(context: Context, { token }: ChangeOf<"bootstrap">) {
  const options = context.options;
  // Without credentials in the options, the unit shows whether a static ensemble has a super user.
  const acl = isAuthenticated(options) ? sh` ${nameAcl(options)}` : sh``;
  const servers = serversOf(context);
  const command = isStatic(options)
    ? sh`zk_intended=${servers} && zk_name_static ${token} ${context.service} ${options.unit}${acl}`
    : sh`zk_name ${token} ${context.desired.length}`;
  return [
    step("name-ensemble", run(through(context, command)), {
      title: "write the ensemble's name into the znode /quorate",
      on: anyVoter(),
      effect: nothing,
      idempotent: true,
      retry: { forMs: 20_000, everyMs: 500 },
    }),
  ];
}
