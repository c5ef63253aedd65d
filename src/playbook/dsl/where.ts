/**
 * Where a step runs. The node is chosen when the step starts, because the leader may change until then.
 *
 * @module
 */

export type Where =
  | { readonly on: "node"; readonly node: string }
  /** A healthy voter, whichever can be reached. */
  | { readonly on: "voter"; readonly not?: string }
  | { readonly on: "leader" }
  | { readonly on: "management" };

export const node = (node: { readonly name: string }): Where => ({ on: "node", node: node.name });
/** Any healthy voter. `not`: the id of a member that is about to leave. */
export const anyVoter = (options: { readonly not?: string } = {}): Where => ({
  on: "voter",
  ...options,
});
export const onLeader: Where = { on: "leader" };
export const management: Where = { on: "management" };

/** "n1", "a voter", "the leader", "here". */
export const whereText = (where: Where): string => {
  switch (where.on) {
    case "node":
      return where.node;
    case "voter":
      return "a voter";
    case "leader":
      return "the leader";
    case "management":
      return "here";
  }
};
