/**
 * Shows the raw answers of a node beside the facts that the plugin parses from them. It changes nothing.
 *
 * @module
 */
import { askOn, nodeChecks } from "../../engine/view/node_checks.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { scrubbed } from "../../model/text/scrub.ts";
import type { Asks, Service } from "../../playbook/contract/plugin.ts";
import { hang, type Line } from "../../report/lines.ts";

const ASK_MS = 60_000;

/**
 * Runs the node check, and formats its answers. Also runs `askPeers` if the member lists peers, and the survey if the
 * member is stopped and has data.
 */
export async function answerLines(
  { service, outside: { fleet, clock } }: ServiceRun,
  node: HostNode,
): Promise<{ readonly lines: readonly Line[]; readonly reached: boolean }> {
  let answers: Asks = {};
  const recording: Service = { ...service, read: (asks, on) => service.read(answers = asks, on) };
  const { reached, trouble, view, data, process, lastError } = await nodeChecks(fleet, clock).check(
    recording,
    node,
    true,
  );
  const lines: Line[] = [[["bold", `Answers of ${node.name}`]]];
  if (!reached) {
    return { lines: [...lines, ...hang("  none: ", trouble?.detail ?? "no answer", "red")], reached };
  }

  lines.push(
    ...hang(
      "  Quorate concludes: ",
      scrubbed(`process: ${process}; data: ${data.state}${data.why ? ` (${data.why})` : ""}`),
    ),
  );
  if (lastError !== undefined) lines.push(...hang("  last error: ", lastError, "red"));
  const pluginAskNames = new Set(service.check(node).match(/(?<=\b(?:ask|tell) +['"]?)[\w.-]+/g));
  const reading = service.read(recordingReads(answers, pluginAskNames), node);
  lines.push(
    ...section(
      Object.fromEntries(Object.entries(answers).filter(([name]) => pluginAskNames.has(name))),
      "read",
      reading,
    ),
  );

  const askAndAppend = async (text: string, reader: string, read: (asks: Asks) => unknown): Promise<void> => {
    if (text === "") return;
    const asks = await askOn(fleet, service, node, text, ASK_MS);
    lines.push(...asks === undefined ? [[`  ${reader} got no answer`]] : section(asks, reader, read(asks)));
  };
  const peers = view?.members?.filter(({ id }) => id !== view.identity?.memberId) ?? [];
  if (peers.length > 0) {
    await askAndAppend(service.askPeers(peers, node), "readPeers", (asks) => service.readPeers(asks, peers));
  }
  const { survey } = service;
  if (survey !== undefined && process === "no" && data.state === "present") {
    await askAndAppend(survey.ask(node, []), "survey.read", (asks) => survey.read(asks, []));
  }
  return { lines, reached };
}

/**
 * Adds the name of each answer that the plugin reads to `names`. That also finds the questions inside its shell functions,
 * and Quorate's own answers.
 */
const recordingReads = (asks: Asks, names: Set<string>): Asks =>
  new Proxy(asks, {
    get(target, name) {
      names.add(String(name));
      return target[String(name)];
    },
  });

function section(asks: Asks, reader: string, result: unknown): readonly Line[] {
  const stream = (label: string, text: string): readonly Line[] =>
    text.trim() === "" ? [] : hang(`    ${label}  `, scrubbed(text));
  return [
    ...Object.entries(asks).flatMap(([name, { code, out, err }]): readonly Line[] => [
      ["  ", ["cyan", `ask ${name}`], code === "timedOut" ? ": timed out" : `: exit code ${code}`],
      ...stream("stdout", out),
      ...stream("stderr", err),
    ]),
    ["  ", ["cyan", reader], " returns"],
    ...hang("    ", scrubbed(Deno.inspect(result, { depth: 6, breakLength: 120, colors: false }))),
  ];
}
