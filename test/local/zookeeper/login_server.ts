/**
 * A mock ZooKeeper server that requires SASL (DIGEST-MD5) logins, like Apache's release. It implements only
 * the part of the protocol that the node check uses.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";

export interface LoginServerOptions {
  /** User names and their passwords. Without users, the server requires Kerberos, unless `open` is set. */
  readonly users: Readonly<Record<string, string>>;
  /** The user who has all permissions. */
  readonly superUser?: string;
  /** Another user who may write `/zookeeper/config`. */
  readonly writer?: string;
  /** The server neither supports nor requires a login. */
  readonly open?: boolean;
  /** The server dies in the middle of a login. */
  readonly dies?: boolean;
  /** The server has no quorum. */
  readonly silent?: boolean;
  /** The server closes every connection, as ZooKeeper does when it has too many clients. */
  readonly full?: boolean;
  /**
   * The server is slow to open a session, and first answers a login that arrives meanwhile. ZooKeeper with
   * Netty can do that.
   */
  readonly slow?: boolean;
}

const NONCE = "bm9uY2U=";
const REFUSED = -124;
const md5 = (...parts: readonly (string | Uint8Array)[]) =>
  parts.reduce((hash, part) => hash.update(part), createHash("md5")).digest();

const number = (value: number): readonly number[] => [24, 16, 8, 0].map((by) => (value >> by) & 255);
const text = (value: string): readonly number[] => {
  const bytes = new TextEncoder().encode(value);
  return [...number(bytes.length), ...bytes];
};

export class LoginServer implements AsyncDisposable {
  readonly #listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  readonly #ended: Promise<void>;
  /** Everything that clients have sent, as text. */
  heard = "";

  constructor(readonly options: LoginServerOptions) {
    this.#ended = this.#serve();
  }

  get port(): number {
    return this.#listener.addr.port;
  }

  async #serve(): Promise<void> {
    const all: Promise<void>[] = [];
    for await (const connection of this.#listener) all.push(this.#talk(connection));
    await Promise.all(all);
  }

  async #talk(connection: Deno.Conn): Promise<void> {
    const said = packets(connection);
    const answer = (...bytes: readonly number[]) =>
      connection.write(new Uint8Array([...number(bytes.length), ...bytes]));
    try {
      if (this.options.full) return;
      const { value: hello } = await said.next();
      if (typeof hello === "string") {
        const words = this.options.silent
          ? "This ZooKeeper instance is not currently serving requests\n"
          : "Mode: follower\n";
        await connection.write(new TextEncoder().encode(words));
        return;
      }
      if (this.options.silent) return;
      let next = said.next();
      if (this.options.slow && await Promise.race([next, delay(200)])) {
        await answer(...number(4), ...number(0), ...number(0), ...number(0), ...text("early"));
      }
      await answer(...number(0), ...number(4000), 3, 0, 0, 0, 0, 0, 0, 1, ...text("x".repeat(16)), 0);
      let user = "";
      for (;; next = said.next()) {
        const { value: packet } = await next;
        if (!(packet instanceof Uint8Array)) return;
        const view = new DataView(packet.buffer);
        const [xid, type] = [view.getInt32(0), view.getInt32(4)];
        const reply = (error: number, ...bytes: readonly number[]) =>
          answer(...number(xid), ...number(0), ...number(7), ...number(error), ...bytes);
        const token = new TextDecoder().decode(packet.subarray(12));
        this.heard += token;
        if (this.options.dies && token !== "") return;
        if (this.options.open) await reply(0, ...(type === 102 ? number(-1) : this.#tell(type, token, user)));
        else if (type === 102 && token === "" && Object.keys(this.options.users).length > 0) {
          await reply(0, ...text(`realm="zk-sasl-md5",nonce="${NONCE}",charset=utf-8,algorithm=md5-sess`));
        } else if (type === 102 && this.#isRight(token)) {
          user = nameIn(token);
          await reply(0, ...text("rspauth=0"));
        } else if (type === 102 || user === "") {
          await reply(REFUSED);
          return;
        } else await reply(0, ...this.#tell(type, token, user));
        if (type === -11) return;
      }
    } finally {
      connection.close();
    }
  }

  #tell(type: number, path: string, user: string): readonly number[] {
    const stat = Array.from({ length: 68 }, () => 0);
    if (type === 4) {
      return [...text(path.startsWith("/quorate") ? "name 3" : "server.3=c:1:2\nversion=5"), ...stat];
    }
    if (type === 107) {
      const logins = [
        ["ip", "127.0.0.1"],
        ["sasl", user],
        ...(user === this.options.superUser ? [["super", ""]] : []),
      ];
      return [
        ...number(logins.length),
        ...logins.flatMap(([scheme = "", id = ""]) => [...text(scheme), ...text(id)]),
      ];
    }
    const rules = [
      [1, "world", "anyone"],
      ...(this.options.writer ? [[3, "sasl", this.options.writer]] : []),
    ];
    return type === 6
      ? [
        ...number(rules.length),
        ...rules.flatMap((
          [perms, scheme, id],
        ) => [...number(Number(perms)), ...text(String(scheme)), ...text(String(id))]),
        ...stat,
      ]
      : [];
  }

  /** Verifies a client's DIGEST-MD5 response against the stored password (RFC 2831). */
  #isRight(token: string): boolean {
    const of = (key: string) => new RegExp(`(?:^|,)${key}="?([^",]*)`).exec(token)?.[1] ?? "";
    const name = nameIn(token);
    const password = this.options.users[name];
    if (password === undefined) return false;
    const secret = md5(md5(`${name}:${of("realm")}:${password}`), `:${NONCE}:${of("cnonce")}`).toString(
      "hex",
    );
    const service = md5(`AUTHENTICATE:${of("digest-uri")}`).toString("hex");
    const proof = md5(`${secret}:${NONCE}:${of("nc")}:${of("cnonce")}:${of("qop")}:${service}`).toString(
      "hex",
    );
    return of("response") === proof && of("digest-uri") === "zookeeper/zk-sasl-md5";
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#listener.close();
    await this.#ended;
  }
}

const nameIn = (token: string): string =>
  (/username="((?:[^"\\]|\\.)*)"/.exec(token)?.[1] ?? "").replace(/\\(.)/g, "$1");

/** Yields what a client sends: each packet without its length prefix, or a four-letter word as text. */
async function* packets(connection: Deno.Conn): AsyncGenerator<Uint8Array<ArrayBuffer> | string, void> {
  let rest = new Uint8Array(0);
  const chunk = new Uint8Array(4096);
  for (let read = await connection.read(chunk); read !== null; read = await connection.read(chunk)) {
    rest = new Uint8Array([...rest, ...chunk.subarray(0, read)]);
    if (rest.length === 4 && rest[0] !== 0) yield new TextDecoder().decode(rest);
    while (rest.length >= 4) {
      const end = 4 + new DataView(rest.buffer).getInt32(0);
      if (rest.length < end) break;
      yield rest.slice(4, end);
      rest = rest.slice(end);
    }
  }
}
