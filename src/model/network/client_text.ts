/**
 * The sentences about clients that plans, runs and `status` share.
 *
 * @module
 */
import type { AdviceText } from "../advice/advice_text.ts";
import { advise } from "../advice/advise.ts";
import type { ListedMembers, Stranding } from "./clients.ts";

const MOST_NAMED = 8;

export function namesText(names: readonly string[]): string {
  const more = names.length - MOST_NAMED;
  return names.slice(0, MOST_NAMED).join(", ") + (more > 0 ? ` and ${more} more` : "");
}

export function originText({ origin, files, isLocal, isRunning }: ListedMembers): string {
  if (isRunning) {
    return origin === "read"
      ? "the list of the running process"
      : "assumed: the process is older than its settings";
  }
  if (files !== undefined) return `read from ${files.join(", ")}`;
  if (isLocal) return "assumed: it connects to localhost";
  return origin === "published"
    ? "assumed: the published list"
    : "assumed: the members when first seen or last updated";
}

/**
 * Describes the clients that are left with too few members in their address lists. Clients with the same list share one
 * clause.
 */
export function strandedText(stranded: Stranding["stranded"]): string {
  const groups = Map.groupBy(stranded, (client) => {
    const [member] = client.members;
    return `${member === undefined ? "no member" : `only one member, ${member}`} (${originText(client)})`;
  });
  return [...groups].map(([list, clients]) =>
    `${namesText(clients.map(({ name }) => name))} ${clients.length === 1 ? "lists" : "list"} ${list}`
  ).join("; ");
}

export const updatedCommand = (service: string): `quorate ${string}` =>
  `quorate apply ${service} --clients-updated`;

/**
 * The advice to update the clients' address lists. Quorate notices the update of a list that it can read. For other
 * lists, the operator has to tell it.
 */
export function updateAdvice(service: string, { stranded, endpoints }: Stranding): AdviceText {
  const list = endpoints === undefined ? ` from \`quorate endpoints ${service}\`` : `: \`${endpoints}\``;
  // Patroni would treat a URL scheme as part of the host name.
  const scheme = /^\w+:\/\//.exec(endpoints ?? "")?.[0];
  const form = scheme === undefined ? "" : ` (without \`${scheme}\` if the old list has none)`;
  const them = stranded.length === 1 ? "it" : "them";
  if (stranded.every(({ isRunning }) => isRunning)) {
    return advise(
      { restart: them, with: `the new list${list}${form}` },
      "or",
      {
        if: "each client that you do not restart has reloaded its list or follows the members",
        run: updatedCommand(service),
      },
    );
  }
  const advice = advise(
    { give: [them, `the new list${list}${form}`] },
    "and",
    { restart: "each client that does not follow the members" },
  );
  return stranded.every(({ origin }) => origin === "read")
    ? advice
    : advise(advice, "then", { run: updatedCommand(service) });
}

export const strandingText = (service: string, stranding: Stranding): string =>
  `after this change, ${strandedText(stranding.stranded)}; ${updateAdvice(service, stranding)}`;
