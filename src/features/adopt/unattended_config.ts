/**
 * Adds the settings for unattended operation to the text of an adopted config, and keeps its comments.
 *
 * @module
 */
import { isMap, isScalar } from "yaml";
import type { CopyTarget } from "../../model/policy/backup_policy.ts";
import type { Spare } from "./spare_host.ts";
import { documentOf, documentText } from "./yaml.ts";

/**
 * The operator's choices for unattended operation, with values in the config's own format. An omitted feature stays
 * off.
 */
export interface Choices {
  readonly spares?: readonly Spare[];
  /** The zone of each node. */
  readonly zones?: Readonly<Record<string, string>>;
  readonly backupEvery?: string | false;
  readonly copyTo?: readonly (string | CopyTarget)[];
  readonly encryptTo?: readonly string[];
  readonly defrag?: boolean;
  /** The folder of the CA that renews the certificates. */
  readonly ca?: string;
  readonly rebootWindow?: string;
  readonly drill?: { readonly every: string; readonly identity?: string | undefined };
  readonly alerts?: {
    readonly webhook?: string | undefined;
    readonly format?: string | undefined;
    readonly routingKeyFile?: string | undefined;
    readonly command?: readonly string[] | undefined;
  };
  readonly metrics?: string;
}

/** Adds the choices to `text`, a config that `init --from` has generated for the single service `service`. */
export function withChoices(text: string, service: string, choices: Choices): string {
  const { spares = [], zones = {}, backupEvery, copyTo, encryptTo, defrag, rebootWindow, drill } = choices;
  const doc = documentOf(text);
  const own = ["services", service];
  const set = (path: readonly string[], value: unknown, { flow = false, comment = "" } = {}): void => {
    if (value === undefined) return;
    doc.setIn(path, Object.assign(doc.createNode(value, { flow }), comment && { comment: ` ${comment}` }));
  };
  for (const { name, ...node } of spares) set(["nodes", name], node, { flow: true, comment: "spare" });
  for (const [node, zone] of Object.entries(zones)) set(["nodes", node, "labels"], { zone }, { flow: true });
  const settings = doc.getIn(own);
  if (spares.length > 0 && isMap(settings)) {
    const after = settings.items.findIndex(({ key }) => isScalar(key) && key.value === "members") + 1;
    settings.items.splice(after, 0, doc.createPair("spares", spares.map(({ name }) => name), { flow: true }));
  }
  // The interview asks for the encryption whenever there are copies.
  const encryption = copyTo && (encryptTo ?? "none");
  set(
    [...own, "policy", "backup"],
    backupEvery === undefined ? undefined : { every: backupEvery, copyTo, encryptTo: encryption },
  );
  set([...own, "policy", "defrag"], defrag || undefined);
  set([...own, "options", "tls", "issue"], choices.ca === undefined ? undefined : { ca: choices.ca }, {
    flow: true,
  });
  set([...own, "policy", "reboot"], rebootWindow === undefined ? undefined : { window: rebootWindow });
  set([...own, "policy", "drill"], drill);
  set(["alerts"], choices.alerts);
  set(["metrics"], choices.metrics === undefined ? undefined : { textfile: choices.metrics });
  return documentText(doc, text).replaceAll(/^(?=alerts:|metrics:)/gm, "\n");
}
