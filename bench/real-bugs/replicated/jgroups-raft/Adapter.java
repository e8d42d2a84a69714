import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jgroups.JChannel;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.Role;
import org.jgroups.raft.blocks.ReplicatedStateMachine;

/** The elements are the keys of a ReplicatedStateMachine. A read is a get of its ID, which goes through the log. */
final class Adapter extends Server {
    private static final int ENTRY_BYTES = 25;
    private static final int REJOIN_MS = 1000;

    private final RAFT raft;
    private final Store store;

    private final class Store extends ReplicatedStateMachine<String, String> {
        Store(JChannel channel) {
            super(channel);
        }

        List<String> keys() {
            synchronized (map) {
                return List.copyOf(map.keySet());
            }
        }

        @Override
        protected void notifyGet(String key, String value) {
            readApplied(key, keys());
        }
    }

    Adapter() throws Exception {
        String name = "n" + System.getenv("OCTO_NODE");
        System.setProperty("name", name);
        System.setProperty("address", ADDRESS);
        System.setProperty("members", System.getenv("OCTO_MEMBERS").replace(' ', ','));
        System.setProperty("log_bytes", Integer.toString(LOG_ENTRIES * ENTRY_BYTES));
        JChannel channel = new JChannel("stack.xml").name(name);
        raft = channel.getProtocolStack().findProtocol(RAFT.class);
        raft.addRoleListener(role -> {
            if (role == Role.Leader) {
                announceLeader();
            }
        });
        store = new Store(channel);
        store.timeout(TIMEOUT_MS).allowDirtyReads(false);
        try {
            channel.connect("set");
        } catch (SecurityException refusal) {
            channel.close();
            throw refusal;
        }
    }

    /** After a quick restart, the others refuse this node until they have dropped its former self from their view. */
    private static Adapter join() throws Exception {
        while (true) {
            try {
                return new Adapter();
            } catch (SecurityException refusal) {
                System.out.println(refusal.getMessage());
                Thread.sleep(REJOIN_MS);
            }
        }
    }

    @Override
    void append(String command) throws Exception {
        if (raft.leader() == null) {
            throw new Refused("no leader is known");
        }
        String[] words = command.split(" ");
        switch (words[0]) {
            case "add" -> store.put(words[1], words[1]);
            case "remove" -> store.remove(words[1]);
            default -> store.get(words[1]);
        }
    }

    @Override
    List<String> local() {
        return store.keys();
    }

    @Override
    void snapshot() throws Exception {
        raft.snapshot();
    }

    @Override
    void operate(String verb, int number) throws Exception {
        if (verb.equals("transfer") || !raft.isLeader()) {
            throw new Refused("only the leader changes the members, and it cannot hand over");
        }
        String name = "n" + number;
        (verb.equals("join") ? raft.addServer(name) : raft.removeServer(name)).get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }

    public static void main(String[] arguments) {
        run(Adapter::join);
    }
}
