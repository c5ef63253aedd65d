/**
 * The environment of a command: streams, variables, working directory, signals and prompts. Tests supply their own, so
 * that many commands run in one process.
 *
 * @module
 */
import { strayRejectionText } from "../../authoring/load/stray_rejections.ts";
import type { Fleet } from "../../model/io/fleet.ts";
import type { LocalEnvironment } from "../../ssh/config/endpoint.ts";
import { crash } from "./uncaught_errors.ts";
import { type Stream, streamTo } from "./streams.ts";

export interface Around {
  readonly out: Stream;
  readonly err: Stream;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly cwd: string;
  readonly signals: ProcessSignals;
  /** Prompts for a line. Undefined without a terminal. */
  readonly ask: ((question: string) => string | null) | undefined;
  /** The files and variables that SSH uses. Default: those of the user. */
  readonly ssh?: LocalEnvironment;
  /** The connections to the nodes, for a command that runs within another one. Default: it opens its own. */
  readonly fleet?: Fleet;
  /** Where a command that runs within another one finds the secrets of playbooks. Defaults to the folder of its config. */
  readonly secretsFolder?: string | undefined;
}

export interface ProcessSignals {
  /** Calls `listener` for each such signal. Returns a function that removes the listener. */
  on(signal: Deno.Signal, listener: () => void): () => void;
  /** Exits the process immediately. */
  leave(code: number): void;
}

const VARIABLES = [
  "EDITOR",
  "HOME",
  "LANG",
  "LC_ALL",
  "LC_CTYPE",
  "LOGNAME",
  "NO_COLOR",
  "QUORATE_CONFIG",
  "QUORATE_STATE",
  "SUDO_USER",
  "TERM",
  "USER",
  "VISUAL",
  "XDG_CONFIG_HOME",
  "XDG_STATE_HOME",
];

interface SignalListener {
  readonly signal: Deno.Signal;
  readonly listener: () => void;
}

/**
 * A prompt blocks the event loop, so no listener could run. They are removed meanwhile, and a signal terminates the process.
 * Those for SIGINT stay, because Ctrl-C cancels the prompt itself.
 */
function terminablePrompt(question: string, listeners: readonly SignalListener[]): string | null {
  const suspended = listeners.filter(({ signal }) => signal !== "SIGINT");
  for (const { signal, listener } of suspended) Deno.removeSignalListener(signal, listener);
  try {
    return prompt(question);
  } finally {
    for (const { signal, listener } of suspended) Deno.addSignalListener(signal, listener);
  }
}

/** The environment of this process. */
export function aroundProcess(): Around {
  const [out, err] = [streamTo(Deno.stdout, { strict: true }), streamTo(Deno.stderr, { strict: false })];
  const listeners = new Set<SignalListener>();
  return {
    out,
    err,
    env: Object.fromEntries(VARIABLES.map((name) => [name, Deno.env.get(name)])),
    cwd: Deno.cwd(),
    signals: {
      on(signal, listener) {
        const entry = { signal, listener };
        listeners.add(entry);
        Deno.addSignalListener(signal, listener);
        return () => {
          listeners.delete(entry);
          Deno.removeSignalListener(signal, listener);
        };
      },
      leave: (code) => Deno.exit(code),
    },
    ask: err.terminal && Deno.stdin.isTerminal()
      ? (question) => terminablePrompt(question, [...listeners])
      : undefined,
  };
}

/**
 * Reports an uncaught error of a timer or a socket like any other defect, with the same message and exit code. A failed
 * async call of a playbook is only a warning, because it would otherwise end every run before its repairs and alerts.
 */
export function catchEscaped(err: Stream, isVerbose: boolean): void {
  const escaped = (event: Event, reason: unknown): void => {
    event.preventDefault();
    Deno.exit(crash({ err }, isVerbose, reason));
  };
  const warned = new Set<string>();
  addEventListener("unhandledrejection", (event) => {
    const text = strayRejectionText(event.reason);
    if (text === undefined) return escaped(event, event.reason);
    event.preventDefault();
    if (!warned.has(text)) err.write(`quorate: warning: ${text}\n`);
    warned.add(text);
  });
  addEventListener("error", (event) => escaped(event, event.error));
}
