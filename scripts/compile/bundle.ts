/**
 * Bundles Quorate and its libraries into a few JavaScript files. One file has the code that every start
 * needs, and the others are imported by the commands that use them.
 *
 * @module
 */
import * as esbuild from "esbuild";
import { builtinModules, createRequire } from "node:module";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { must } from "./process.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));

/**
 * The path is fixed because package paths appear in the bundle, and the same commit must produce the same
 * bytes.
 */
const packages = `${root}node_modules/.cache/quorate/packages`;

/**
 * Writes the bundle into a folder, with `main.js` as the entry point. Returns the file names. Without
 * `hasTypes`, the build takes a fifth of the time, but `quorate types` fails.
 */
export async function bundle(folder: string, commit: string, hasTypes = true): Promise<readonly string[]> {
  const { imports } = JSON.parse(await Deno.readTextFile(`${root}deno.json`));
  const own = Object.entries<string>(imports).filter(([, to]) => to.startsWith("./"));
  await install();
  try {
    const { outputFiles } = await esbuild.build({
      absWorkingDir: root,
      entryPoints: { main: "src/main.ts" },
      outdir: folder,
      bundle: true,
      splitting: true,
      // Minify, because every start parses this code. Identifiers are kept, for stack traces.
      minifyWhitespace: true,
      minifySyntax: true,
      format: "esm",
      platform: "node",
      target: "esnext",
      write: false,
      logLevel: "silent",
      nodePaths: [`${packages}/node_modules`],
      alias: Object.fromEntries(own.map(([name, to]) => [name, `${root}${to}`])),
      define: {
        QUORATE_COMMIT: JSON.stringify(commit),
        __dirname: "import.meta.dirname",
        __filename: "import.meta.filename",
      },
      // After bundling, CommonJS packages `require` only built-in modules. Importing node:module for that
      // would add 30 ms to every start.
      banner: { js: "const require = (name) => process.getBuiltinModule(name);" },
      plugins: [withoutNative, sshClient, reflectFirst, builtIn, authorLibrary(hasTypes), etcdProtocol],
    });
    await Deno.mkdir(folder, { recursive: true });
    for (const { path, contents } of outputFiles) await Deno.writeFile(path, contents, { mode: 0o644 });
    return outputFiles.map(({ path }) => path.slice(folder.length + 1));
  } finally {
    await esbuild.stop();
  }
}

/** Installs the packages of the lock file into a folder in which esbuild can resolve them. */
async function install(): Promise<void> {
  await Deno.mkdir(packages, { recursive: true });
  for (const name of ["deno.json", "deno.lock"]) await Deno.copyFile(`${root}${name}`, `${packages}/${name}`);
  const args = ["install", "--quiet", "--frozen", "--node-modules-dir=auto"];
  await must([Deno.execPath(), ...args], { cwd: packages });
}

/** Leaves out native addons, which cannot be bundled. ssh2 tries to load them, and works without them. */
const withoutNative: esbuild.Plugin = {
  name: "without-native",
  setup(build) {
    build.onResolve({ filter: /\.node$|^cpu-features$/ }, ({ path }) => ({ path, namespace: "native" }));
    build.onLoad({ filter: /.*/, namespace: "native" }, ({ path }) => ({
      contents: `throw new Error(${JSON.stringify(`${path} is native code, and not part of this program`)});`,
    }));
  },
};

/**
 * Bundles only the client, the agent and the key parser of node-ssh and ssh2. Their servers, file transfers,
 * HTTP agents and compression would add a tenth to the CPU time of each start, mostly for loading runtime
 * modules.
 */
const sshClient: esbuild.Plugin = {
  name: "ssh-client",
  setup(build) {
    build.onLoad({ filter: /\/ssh2\/lib\/index\.js$/ }, () => ({
      contents: `exports.Client = require("./client.js");
        exports.OpenSSHAgent = require("./agent.js").OpenSSHAgent;
        exports.utils = { parseKey: require("./protocol/keyParser.js").parseKey };`,
    }));
    build.onLoad(
      { filter: /\/ssh2\/lib\/protocol\/SFTP\.js$/ },
      () => ({ contents: "exports.SFTP = class {};" }),
    );
    build.onResolve(
      { filter: UNUSED_BY_SSH },
      ({ path, importer }) =>
        /\/(node-ssh|ssh2)\/lib\//.test(importer) ? { path, namespace: "unused" } : undefined,
    );
    // ssh2 looks up the class of zlib's handles when it is loaded, so the stub must provide a handle.
    build.onLoad({ filter: /.*/, namespace: "unused" }, () => ({
      contents: "exports.constants = {}; exports.createInflate = () => ({ _handle: {} });",
    }));
  },
};
const UNUSED_BY_SSH = /^(child_process|fs|zlib|is-stream|make-dir|sb-promise-queue|sb-scandir|shell-escape)$/;

/**
 * tsyringe, which `@peculiar/x509` uses, throws unless reflect-metadata was loaded before it. esbuild does not keep the order
 * of imports in a chunk that several commands share, so tsyringe loads that package itself.
 */
const reflectFirst: esbuild.Plugin = {
  name: "reflect-first",
  setup(build) {
    build.onLoad({ filter: /\/tsyringe\/dist\/cjs\/index\.js$/ }, async ({ path }) => ({
      contents: `require("reflect-metadata");\n${await Deno.readTextFile(path)}`,
    }));
  },
};

/** Adds the prefix `node:` to imports of Node's built-in modules, because Deno requires it. */
const builtIn: esbuild.Plugin = {
  name: "built-in",
  setup(build) {
    build.onResolve(
      { filter: /^[a-z_]+(\/[a-z]+)?$/ },
      ({ path }) => builtinModules.includes(path) ? { path: `node:${path}`, external: true } : undefined,
    );
  },
};

/**
 * etcd3 reads its protocol definitions from files in its package, so their contents are inlined into the
 * bundle.
 */
const etcdProtocol: esbuild.Plugin = {
  name: "etcd-protocol",
  setup(build) {
    build.onLoad({ filter: /\/etcd3\/lib\/connection-pool\.js$/ }, async ({ path }) => {
      const source = await Deno.readTextFile(path);
      const call = "(0, proto_loader_1.loadSync)(`${__dirname}/../proto/rpc.proto`,";
      if (!source.includes(call)) throw new Error(`${path} does not read its protocol as it did`);
      const loader = createRequire(path).resolve("@grpc/proto-loader");
      const { Root }: { readonly Root: new () => ProtocolRoot } = createRequire(loader)("protobufjs");
      const root = new Root();
      const protocol = root.loadSync(join(dirname(path), "../proto/rpc.proto"), { keepCase: true }).toJSON();
      const contents = source.replace(call, `(0, proto_loader_1.fromJSON)(${JSON.stringify(protocol)},`);
      return { contents };
    });
  },
};
interface ProtocolRoot {
  loadSync(path: string, options: { readonly keepCase: boolean }): { toJSON(): unknown };
}

/**
 * `quorate types` generates its files from the sources. An executable has no sources, so the files are
 * generated now and embedded.
 */
const authorLibrary = (hasTypes: boolean): esbuild.Plugin => ({
  name: "author-library",
  setup(build) {
    build.onLoad({ filter: /\/src\/authoring\/types\/library\.ts$/ }, async () => {
      const body = hasTypes
        ? `(${JSON.stringify(await (await import("../../src/authoring/types/library.ts")).library())})`
        : '{ throw new Error("this bundle was built without types"); }';
      return { contents: `export const library = () => ${body};` };
    });
  },
});
