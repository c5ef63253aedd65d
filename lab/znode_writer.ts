/**
 * A client of ZooKeeper that writes again and again: `deno run -A znode_writer.ts PAUSE ADDRESS:PORT…`, so many milliseconds
 * between two writes. It creates `/writer/N`, `/writer/N+1`, …, each until some server acknowledges it, and then prints
 * `writer/N MILLISECONDS`, the time of day; `- MILLISECONDS` for each try that failed. N is the time at the start, so that no two
 * runs create the same nodes. For TLS, `WRITER_TLS` names a folder as in writer.ts. It knows nothing of Quorate.
 *
 * ZooKeeper's own client rests for up to a second before it tries another server, so how long it stalls is mostly chance. This one
 * tries the next server at once: what it measures is the ensemble.
 *
 * @module
 */

/** A write that hangs is given up after this, and tried at the next server. */
const ANSWER_MS = 1_000;
const SESSION_MS = 10_000;
const CREATE = 1;
const NODE_EXISTS = -110;

const tls = Deno.env.get("WRITER_TLS");
const read = (name: string): string => Deno.readTextFileSync(`${tls}/${name}`);
const files = tls && { caCerts: [read("ca.crt")], cert: read("client.crt"), key: read("client.key") };

const int = (n: number): Uint8Array => {
  const bytes = new Uint8Array(4);
  new DataView(bytes.buffer).setInt32(0, n);
  return bytes;
};
const text = (s: string): readonly Uint8Array[] => {
  const bytes = new TextEncoder().encode(s);
  return [int(bytes.length), bytes];
};
/** A packet has its length before it. */
function packet(...parts: readonly Uint8Array[]): Uint8Array {
  const length = parts.reduce((sum, p) => sum + p.length, 0);
  const all = new Uint8Array(4 + length);
  let at = 0;
  for (const part of [int(length), ...parts]) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}

/** One session at one server. */
class Session implements Disposable {
  #asked = 0;
  private constructor(readonly connection: Deno.Conn) {}

  static async open(server: string): Promise<Session> {
    const colon = server.lastIndexOf(":");
    const to = { hostname: server.slice(0, colon), port: Number(server.slice(colon + 1)) };
    const signal = AbortSignal.timeout(ANSWER_MS);
    const connection = files
      ? await Deno.connectTls({ ...to, ...files })
      : await Deno.connect({ ...to, signal });
    const session = new Session(connection);
    try {
      // Protocol 0, nothing seen yet, no session so far, and its empty password.
      const asked = packet(
        int(0),
        new Uint8Array(8),
        int(SESSION_MS),
        new Uint8Array(8),
        int(16),
        new Uint8Array(16),
      );
      const answer = await session.#answer(asked);
      if (answer.getInt32(4) <= 0) throw new Error("the server gives no session");
      return session;
    } catch (error) {
      connection.close();
      throw error;
    }
  }

  /** Creates a node that anybody may read; one that is there was created by a try whose answer was lost. */
  async create(path: string): Promise<void> {
    const everybody = [int(1), int(31), ...text("world"), ...text("anyone")];
    const answer = await this.#answer(
      packet(int(++this.#asked), int(CREATE), ...text(path), int(0), ...everybody, int(0)),
    );
    const error = answer.getInt32(12);
    if (error !== 0 && error !== NODE_EXISTS) throw new Error(`error ${error}`);
  }

  async #answer(asked: Uint8Array): Promise<DataView> {
    const late = setTimeout(() => this[Symbol.dispose](), ANSWER_MS);
    try {
      for (let at = 0; at < asked.length;) at += await this.connection.write(asked.subarray(at));
      return await this.#read((await this.#read(4)).getInt32(0));
    } finally {
      clearTimeout(late);
    }
  }
  async #read(length: number): Promise<DataView> {
    const bytes = new Uint8Array(length);
    for (let at = 0; at < length;) {
      const read = await this.connection.read(bytes.subarray(at));
      if (read === null) throw new Error("the server hung up");
      at += read;
    }
    return new DataView(bytes.buffer);
  }

  [Symbol.dispose](): void {
    try {
      this.connection.close();
    } catch {
      // It is closed.
    }
  }
}

if (import.meta.main) {
  const [pause = "", ...servers] = Deno.args;
  const tell = (what: string) => console.log(`${what} ${Date.now()}`);
  const rest = () => new Promise((r) => setTimeout(r, Number(pause)));
  let session: Session | undefined;
  const create = async (path: string, at: number): Promise<boolean> => {
    try {
      session ??= await Session.open(servers[at % servers.length] ?? "");
      await session.create(path);
      return true;
    } catch {
      session?.[Symbol.dispose]();
      session = undefined;
      return false;
    }
  };
  let at = 0;
  const done = async (path: string): Promise<void> => {
    while (!await create(path, at)) {
      tell("-");
      at++;
      await rest();
    }
  };
  await done("/writer");
  for (let value = Date.now();; value++) {
    await done(`/writer/${value}`);
    tell(`writer/${value}`);
    await rest();
  }
}
