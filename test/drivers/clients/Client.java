import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.FourLetterWordMain;

/**
 * ZooKeeper's own library as a client: `Client PORT write PAUSE_MS ANSWER_MS ADDRESS...`, or `Client PORT answer`. ../writer.ts
 * and ../session.ts describe the output. Each session is with one server, so that an answer is that server's.
 */
public class Client {
  static final ExecutorService THREADS = Executors.newCachedThreadPool();
  static final Map<String, Session> DELETING = new ConcurrentHashMap<>();
  static int port;

  public static void main(String[] args) throws Exception {
    port = Integer.parseInt(args[0]);
    if (args[1].equals("write")) {
      write(Integer.parseInt(args[2]), Integer.parseInt(args[3]), List.of(args).subList(4, args.length));
    }
    BufferedReader questions = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = questions.readLine()) != null;) {
      String[] words = line.split(" ");
      THREADS.execute(() -> System.out.println(words[0] + " " + answer(words).replace('\n', '\t')));
    }
    System.exit(0);
  }

  static String answer(String[] words) {
    String verb = words[1], address = words[2];
    try {
      if (verb.equals("delete")) return delete(address, words[3]);
      String mode = mode(address);
      try (Session session = new Session(address)) {
        String text = within(verb.equals("dynamic") || verb.equals("static") ? 8_000 : 30_000, () -> switch (verb) {
          case "dynamic" -> mode + "\n" + session.config();
          // In a static ensemble /zookeeper/config may come from an old snapshot.
          case "static" -> mode + "\n" + session.conf();
          case "children" -> session.children(words[3]);
          case "get" -> session.get(words[3]);
          case "create" -> session.create(words[3], 1);
          default -> session.load(Integer.parseInt(words[3]));
        });
        session.awaitClose();
        return text;
      }
    } catch (Exception failure) {
      return "-";
    }
  }

  /** The session stays open, because opening one is a write, which a leader without a quorum never finishes. */
  static String delete(String address, String path) throws Exception {
    if (!DELETING.containsKey(address)) DELETING.put(address, new Session(address));
    Session session = DELETING.get(address);
    try {
      return within(8_000, () -> session.delete(path));
    } catch (Exception failure) {
      DELETING.remove(address).close();
      throw failure;
    }
  }

  static void write(int pauseMs, int answerMs, List<String> addresses) throws Exception {
    long number = System.currentTimeMillis();
    for (int turn = 0;; turn++) {
      String address = addresses.get(turn % addresses.size());
      try {
        within(answerMs, () -> mode(address));
        try (Session session = new Session(address)) {
          for (;; number++) {
            String key = "writer/" + number;
            within(answerMs, () -> session.create("/" + key, 0));
            System.out.println(key + " " + System.currentTimeMillis());
            Thread.sleep(pauseMs);
          }
        }
      } catch (Exception failure) {
        System.out.println("- " + System.currentTimeMillis());
        Thread.sleep(pauseMs);
      }
    }
  }

  /** Throws if the server does not claim to serve, which is much cheaper than a session that fails. */
  static String mode(String address) throws Exception {
    return word(address, "srvr").lines().filter(line -> line.startsWith("Mode: ")).findFirst().orElseThrow();
  }

  static String word(String address, String word) throws Exception {
    return FourLetterWordMain.send4LetterWord(address, port, word, Boolean.getBoolean("zookeeper.client.secure"), 3000);
  }

  static <T> T within(int ms, Callable<T> work) throws Exception {
    return THREADS.submit(work).get(ms, TimeUnit.MILLISECONDS);
  }

  static class Session implements AutoCloseable {
    final String address;
    final ZooKeeper zk;

    Session(String address) throws Exception {
      this.address = address;
      zk = new ZooKeeper(address + ":" + port, 10_000, event -> {});
    }

    /** A znode that exists was created by a try whose reply was lost. */
    String create(String path, int bytes) throws Exception {
      try {
        return zk.create(path, new byte[bytes], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      } catch (KeeperException.NodeExistsException exists) {
        return path;
      } catch (KeeperException.NoNodeException noParent) {
        create(path.substring(0, path.lastIndexOf('/')), 0);
        return create(path, bytes);
      }
    }

    String delete(String path) throws Exception {
      try {
        zk.delete(path, -1);
      } catch (KeeperException.NoNodeException absent) {
        // The result is the same.
      }
      return path;
    }

    /** Returns when the server has all that the leader has committed. */
    void sync() throws Exception {
      CompletableFuture<Integer> result = new CompletableFuture<>();
      zk.sync("/", (code, path, context) -> result.complete(code), null);
      if (result.get() != 0) throw KeeperException.create(KeeperException.Code.get(result.get()));
    }

    String conf() throws Exception {
      sync();
      return word(address, "conf");
    }

    String config() throws Exception {
      sync();
      return new String(zk.getConfig(false, null));
    }

    String get(String path) throws Exception {
      sync();
      return new String(zk.getData(path, false, null));
    }

    String children(String path) throws Exception {
      sync();
      return zk.exists(path, false) == null ? "" : String.join(" ", zk.getChildren(path, false));
    }

    String load(int kib) throws Exception {
      create("/load", 0);
      for (int left = kib; left > 0; left -= 64) zk.setData("/load", "x".repeat(64 * 1024).getBytes(), -1);
      return "";
    }

    /** The end of a session is a transaction, which must not race with the test's next step. */
    void awaitClose() {
      try {
        within(2_000, () -> zk.close(2_000));
      } catch (Exception hangs) {
        // The answer is valid all the same.
      }
    }

    /** In the background, because it waits for a server that may hang. */
    public void close() {
      THREADS.submit(() -> zk.close(10_000));
    }
  }
}
