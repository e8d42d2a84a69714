import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Serves client.py and admin.py around a Raft library. The commands in its log are "add 7", "remove 7" and "read ID". */
abstract class Server {
    static final int PORT = 7000;
    static final int TIMEOUT_MS = 2000;
    static final String ADDRESS = System.getenv("OCTO_ADDRESS");
    static final List<String> ADDRESSES = List.of(System.getenv("OCTO_ADDRESSES").split(" "));
    static final List<String> FOUNDERS = ADDRESSES.subList(0, ADDRESSES.size() - 1); // The last node is a spare.
    static final boolean JOINS = System.getenv("OCTO_JOINS").equals("1");
    static final int LOG_ENTRIES = Integer.parseInt(System.getenv("LOG_ENTRIES"));
    static final Path DATA = Path.of(System.getProperty("data"));

    /** The command has not reached the log. */
    static class Refused extends Exception {
        Refused(String reason) {
            super(reason);
        }
    }

    // The log also has the reads of other nodes and of earlier starts, whose IDs must differ.
    private final AtomicLong readIds = new AtomicLong(new SecureRandom().nextLong());
    private final Map<String, CompletableFuture<String>> reads = new ConcurrentHashMap<>();

    /** Returns once the command is committed. After any exception but Refused, its outcome is unknown. */
    abstract void append(String command) throws Exception;

    /** The elements of this replica. */
    abstract Collection<?> local();

    abstract void snapshot() throws Exception;

    /** Performs "transfer", "join" or "leave" for the node with this number. Only the leader does. */
    abstract void operate(String verb, int node) throws Exception;

    static void announceLeader() {
        System.out.println("this node is the leader");
    }

    private static String listing(Collection<?> elements) {
        StringJoiner answer = new StringJoiner(" ").add("ok");
        for (Object element : elements) {
            answer.add(element.toString());
        }
        return answer.toString();
    }

    /** The address of the node that has to call append. That is this one if the library finds the leader itself. */
    String appender() throws Refused {
        return ADDRESS;
    }

    /** The state machine calls this when it applies "read ID". */
    final void readApplied(String id, Collection<?> elements) {
        CompletableFuture<String> read = reads.get(id);
        if (read != null) {
            read.complete(listing(elements));
        }
    }

    /** Ends the process if the library does not start, since its threads would keep that alive. */
    static void run(Callable<Server> start) {
        try {
            Server server = start.call();
            ServerSocket listener = new ServerSocket(PORT);
            ExecutorService threads = Executors.newCachedThreadPool();
            while (true) {
                Socket socket = listener.accept();
                threads.execute(() -> server.serve(socket));
            }
        } catch (Throwable error) {
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
    }

    private void serve(Socket socket) {
        try (socket) {
            BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream()));
            StringBuilder request = new StringBuilder();
            for (int next; (next = in.read()) >= 0;) {
                if (next != '\n') {
                    request.append((char) next);
                    continue;
                }
                socket.getOutputStream().write((answer(request.toString()) + "\n").getBytes());
                request.setLength(0);
            }
        } catch (IOException error) {
            // The client has gone.
        }
    }

    private String answer(String request) {
        try {
            String[] words = request.split(" ", 2);
            switch (words[0]) {
                case "read" -> {
                    return read();
                }
                case "local" -> {
                    return listing(local());
                }
                case "append" -> append(words[1]);
                case "snapshot" -> snapshot();
                case "transfer", "join", "leave" -> operate(words[0], Integer.parseInt(words[1]));
                default -> submit(request);
            }
            return "ok";
        } catch (Exception error) {
            boolean noEffect = error instanceof Refused || request.equals("read");
            return (noEffect ? "fail " : "info ") + error.toString().replace('\n', ' ');
        }
    }

    private String read() throws Exception {
        String id = Long.toHexString(readIds.incrementAndGet());
        CompletableFuture<String> read = new CompletableFuture<>();
        reads.put(id, read);
        try {
            submit("read " + id);
            return read.get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
        } finally {
            reads.remove(id);
        }
    }

    private void submit(String command) throws Exception {
        String appender = appender();
        if (appender.equals(ADDRESS)) {
            append(command);
            return;
        }
        try (Socket socket = new Socket()) {
            try {
                socket.connect(new InetSocketAddress(appender, PORT), TIMEOUT_MS);
            } catch (IOException error) {
                throw new Refused(error.toString());
            }
            socket.setSoTimeout(TIMEOUT_MS);
            socket.getOutputStream().write(("append " + command + "\n").getBytes());
            String answer = new BufferedReader(new InputStreamReader(socket.getInputStream())).readLine();
            if (answer != null && answer.startsWith("fail ")) {
                throw new Refused("the leader answers: " + answer);
            }
            if (!"ok".equals(answer)) {
                throw new IOException("the leader answers: " + answer);
            }
        }
    }
}
