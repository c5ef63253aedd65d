/**
 * Builds the command lines for a node's login shell, and the small sh programs that they start. A script may contain
 * secrets, so it is sent on standard input, never as an argument. It is read completely before it starts: its commands
 * get an empty standard input, and a truncated script does not run.
 *
 * A random tag frames each reply on both streams: `TAG begin` before the script's output, and `TAG end CODE UPTIME` after
 * it. This excludes the login shell's own output, and a daemon that keeps the streams open does not block the reply.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { ENVIRONMENT } from "../../model/io/environment.ts";
import { shellWord } from "../trouble.ts";

/** How long a script that ignores SIGTERM may run after its deadline, in milliseconds. */
export const KILL_AFTER_MS = 2_000;
/**
 * How long the agent, the shell that holds a node's lock, waits for a request before it releases the lock, in seconds. A
 * dead manager does not close its connection.
 */
const PATIENCE_S = 45;
/** The exit code of the agent's first reply if another process holds the lock. */
export const BUSY = 75;

/** A random tag that does not occur in any output by accident. */
export const newTag = (): string => randomBytes(16).toString("hex");

/**
 * The shell functions of every program:
 * - `up` sets `$u` to the node's uptime in hundredths of a second.
 * - `say TAG CODE` prints the end of a reply.
 * - `one TAG SECONDS NOT_AFTER LENGTH` reads a script and runs it, unless the uptime has reached NOT_AFTER. That is checked right
 *   before the script starts.
 *
 * Descriptor 9 is the agent's lock, which no process that a script leaves running may inherit. `$limit` is `timeout`. That of
 * uutils 0.8 notices the exit of a command up to 0.1 s late, so GNU's is preferred, which Ubuntu also has.
 */
const FUNCTIONS = `limit=timeout
if command -v gnutimeout >/dev/null; then limit=gnutimeout; fi
up() { read -r u x </proc/uptime; u=\${u%.*}\${u#*.}; }
say() { up; echo "$1 end $2 $u"; echo "$1 end $2 $u" >&2; }
one() {
  s=$(head -c "$4" 9>&-)
  case $s in "$1"*'#end') ;; *) exit 1 ;; esac
  printf %s "\${s#"$1"}" | $limit -k ${KILL_AFTER_MS / 1000} "$2" sh -c '${ENVIRONMENT}
    s=$(cat)
    read -r u x </proc/uptime
    if [ "$2" -gt 0 ] && [ "\${u%.*}\${u#*.}" -ge "$2" ]; then echo "$1 late"; exit; fi
    echo "$1 begin"; echo "$1 begin" >&2; shift 2; eval "$s"' sh "$1" "$3" 9>&-
  say "$1" $?
}
`;

/** Input for a script that runs at once: the program, its one frame, and the script. Its command line is always the same. */
export function runInput(tag: string, script: string, timeoutMs: number): ShellInput {
  const body = scriptBody(tag, script);
  return input(`one ${tag} ${timeoutMs / 1000} 0 ${body.length}`.padEnd(100), body);
}

/** Input that prints a line with the tag, and then a file. */
export function fetchInput(tag: string, path: string, timeoutMs: number): ShellInput {
  const seconds = timeoutMs / 1000;
  return input(
    `echo ${tag}; exec $limit -k ${KILL_AFTER_MS / 1000} ${seconds} cat -- ${shellWord(path)}`,
    Buffer.alloc(0),
  );
}

/**
 * Input for a dialog. It prints the tag first. It then passes each line to the script's function `answer`, and prints the
 * tag and `$said`.
 */
export const dialogInput = (tag: string, script: string): ShellInput =>
  input(
    `${ENVIRONMENT}\n${script}\necho ${tag}; while read -r asked; do said=''; answer "$asked"; printf '%s\\n' "${tag}$said"; done`,
    Buffer.alloc(0),
  );

/**
 * Input that takes a lock, and then runs the script of each frame, until its standard input is closed or idle. Only the agent
 * holds the lock, and it waits for its script. So a running script keeps the lock after its manager has died, but a daemon that
 * the script started does not. The line in the lock file shows whether another manager has held the lock in between.
 */
export function agentInput(
  tag: string,
  lockPath: string,
  holder: string,
  patienceS = PATIENCE_S,
): ShellInput {
  const lock = shellWord(lockPath);
  const directory = shellWord(lockPath.replace(/\/[^/]*$/, "") || "/");
  const word = shellWord(holder);
  return input(
    `agent() {
  command -v flock >/dev/null || { echo 'flock is not on this node: install util-linux' >&2; say ${tag} 127; exit; }
  (umask 077; mkdir -p -- ${directory} && : >>${lock}) || { say ${tag} 1; exit; }
  exec 9>>${lock}
  flock -n 9
  case $? in
  0) ;;
  1) echo "${tag} begin"; cat -- ${lock}; say ${tag} ${BUSY}; exit ;;
  *) say ${tag} 1; exit ;;
  esac
  found=
  read -r found <${lock}
  echo ${word} >${lock} || { say ${tag} 1; exit; }
  echo "${tag} begin"
  echo "${tag} begin" >&2
  printf '%s\\n' "$found"
  say ${tag} 0
  while line=$($limit ${patienceS} sh -c 'read -r l && echo "$l"' 9>&-); do
    set -- $line
    case $1 in
    run) shift; one "$@" ;;
    ping) say "$2" 0 ;;
    quit) free; exec 9>&-; say "$2" 0; exit ;;
    *) break ;;
    esac
  done
  free
}
free() { up; printf 'free %s %s\\n' "$u" ${word} >${lock}; }
agent`,
    Buffer.alloc(0),
  );
}

/** A frame that makes the agent run a script. `notAfter`: the node's uptime in hundredths of a second. */
export function runFrame(tag: string, script: string, timeoutMs: number, notAfter: number): Buffer {
  const body = scriptBody(tag, script);
  return Buffer.concat([
    Buffer.from(`run ${tag} ${timeoutMs / 1000} ${notAfter} ${body.length}\n`),
    body,
  ]);
}

/** A keepalive frame. */
export const pingFrame = (tag: string): Buffer => Buffer.from(`ping ${tag}\n`);

/** A frame that releases the lock. */
export const quitFrame = (tag: string): Buffer => Buffer.from(`quit ${tag}\n`);

/** A program with the command line that reads and starts it. */
export interface ShellInput {
  /** Works in any login shell: sh, fish and csh parse the quoted text in the same way. `sudo -n` never asks for a password. */
  command(become: boolean): string;
  readonly bytes: Buffer;
}

function input(last: string, body: Buffer): ShellInput {
  // Only the last line starts anything, so a truncated program does nothing.
  const program = Buffer.from(FUNCTIONS + last);
  // The startup files of the login shell may have consumed some input. The rest of a script must not run.
  const start = `read -r w && [ "$w" = quorate ] && eval "$(head -c ${program.length})"`;
  return {
    command: (become) => `${become ? "sudo -n " : ""}sh -c '${start}'`,
    bytes: Buffer.concat([Buffer.from("quorate\n"), program, body]),
  };
}

/**
 * Marks the script at both ends, so that a partial script never runs. busybox's `head -c` reads ahead, and may consume the
 * start.
 */
const scriptBody = (tag: string, script: string): Buffer => Buffer.from(`${tag}${script}\n#end`);
