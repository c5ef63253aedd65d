/** A MongoDB replica set. README.md lists what each host needs. */
import { type Command, raftService, sh } from "quorate";

type Login = { port: number; user?: string; passwordFile?: string };
type State = { name: string; self?: true; health: number; stateStr: string };
type Entry = { _id: number; host: string; votes: number; newlyAdded?: true };

/** Runs Python with MongoDB's driver. `own` is this node's member, and `arg` is the last argument. */
const python = ({ port, user, passwordFile }: Login, code: string, arg: unknown = null): Command =>
  sh`python3 -c ${`import json, pymongo, sys, time
port, user, file, arg = json.loads(sys.argv[1])
login = dict(username=user, password=json.load(open(file))["password"]) if file else {}
def admin(host): return pymongo.MongoClient(host, directConnection=True, **login).admin
def primary(peer): return admin(peer.command("hello").get("primary") or sys.exit("there is no primary"))
own = admin(f"127.0.0.1:{port}")
${code}`} ${JSON.stringify([port, user, passwordFile, arg])}`;

const CONFIG = "own.client.local.system.replset.find_one()";
const STATUS = `print(json.dumps([own.command("replSetGetStatus"), ${CONFIG}], default=str))`;
const WRITE = `majority = {"w": "majority", "wtimeout": 10000}
note = primary(own).command("appendOplogNote", data={"by": "quorate"}, writeConcern=majority)
assert "writeConcernError" not in note, "no majority has acknowledged the write"
while own.command("replSetGetStatus")["optimes"]["durableOpTime"]["ts"] < note["operationTime"]: time.sleep(0.1)`;
const INITIATE = `if "setName" not in own.command("hello"):
  own.command("replSetInitiate", {"_id": arg["set"], "members": [{"_id": 0, "host": arg["url"]}]})
assert own.command("hello")["isWritablePrimary"], "there is no primary yet"`;
const RECONFIGURE = `leader = primary(admin(arg["peer"]) if "peer" in arg else own)
config = leader.command("replSetGetConfig")["config"]
members = [member for member in config["members"] if member["host"] != arg.get("remove")]
if "add" in arg and all(member["host"] != arg["add"]["host"] for member in members):
  members.append({**arg["add"], "_id": max(member["_id"] for member in members) + 1})
leader.command("replSetReconfig", {**config, "members": members, "version": config["version"] + 1})`;
const TRANSFER = `def step_up(): return admin(arg).command("replSetStepUp", check=False)["ok"]
if not any(step_up() or time.sleep(1) for _ in range(5)): primary(own).command("replSetStepDown", 20)`;
const LOG_END = `last = own.client.local.oplog.rs.find_one(sort=[("$natural", -1)])
print(last["t"], last["ts"].time << 32 | last["ts"].inc)`;

/** Only mongod can read its files. Quorate gives it a copy and a private network, and stops it. */
const mongod = sh`mongod --dbpath . --wiredTigerCacheSizeGB 0.25`;
const openCopy = sh`${mongod} --fork --logpath /tmp/log --setParameter recoverFromOplogAsStandalone=true >&2`;

export default raftService({
  name: "mongodb",
  process: "mongod",
  unit: "mongod.service",
  port: 27017,
  programs: ["mongod", "mongodump", "mongorestore", "python3"],
  options: {
    set: { kind: "string", doc: "`replSetName` in mongod.conf.", default: "rs0" },
    user: { kind: "string", doc: "A user with the role root.", default: "admin" },
    passwordFile: { kind: "path", doc: 'A file on each node with `{"password": "…"}`.' },
  },
  login: { option: "passwordFile" },
  timeouts: { status: "8s" },
  idOf: ({ url }) => url,
  data: {
    dir: "/var/lib/mongodb",
    file: "WiredTiger",
    needsCopy: true,
    logEnd: sh`${openCopy} && ${python({ port: 27017 }, LOG_END)}`,
  },
  status: ({ options }) => python(options, STATUS),
  writeProbe: ({ options }) => python(options, WRITE),
  parse(output, { options }) {
    const [{ term, members: states }, config] = JSON.parse(output);
    if (config._id !== options.set) throw new Error(`the option set must be ${config._id}`);
    return {
      clusterId: config.settings.replicaSetId,
      memberId: states.find((state: State) => state.self)?.name,
      leaderId: states.find((state: State) => state.stateStr === "PRIMARY")?.name ?? null,
      term,
      members: config.members.map(({ _id, host, newlyAdded, ...attributes }: Entry) => ({
        id: host,
        url: host,
        attributes,
        isLearner: newlyAdded, // MongoDB withholds its vote until it has the data.
        isNonVoter: attributes.votes === 0,
        isInContact: states.some((state: State) => state.name === host && state.health === 1),
      })),
    };
  },

  create: ({ url, options }) => ({ afterStart: python(options, INITIATE, { url, set: options.set }) }),
  join: ({ url, peers, attributes, options }) => ({
    afterStart: python(options, RECONFIGURE, { peer: peers[0], add: { ...attributes, host: url } }),
  }),
  remove: ({ member, options }) => python(options, RECONFIGURE, { remove: member.url }),
  transfer: ({ member, options }) => python(options, TRANSFER, member.url),

  backup: ({ file, options: { port, user, passwordFile: config } }) =>
    sh`mongodump --port ${port} ${config ? ["-u", user, "--config", config] : []} --oplog --archive=${file}`,
  backupOffline: ({ file }) => sh`${openCopy} && mongodump --archive=${file}`,
  restoreServer: ({ options }) => sh`${mongod} --replSet ${options.set} --bind_ip_all --port ${options.port}`,
  restore: ({ file, url, options: { port, set } }) =>
    sh`${python({ port }, INITIATE, { url, set })} || exit
    load() { mongorestore --port ${port} --archive=${file} --stopOnError --drop --preserveUUID "$@"; }
    if load --oplogReplay --dryRun 2>&1 | grep 'no oplog file'; then load; else load --oplogReplay; fi`,
  restoredClusterId: ({ options: { port } }) =>
    python({ port }, `print(${CONFIG}["settings"]["replicaSetId"])`),
});
