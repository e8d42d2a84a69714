import org.jgroups.JChannel;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.raft.blocks.ReplicatedStateMachine;

/** The elements are the keys of a ReplicatedStateMachine. A read is a get of its ID, which goes through the log. */
final class Adapter extends Server {
    private final RAFT raft;
    private final ReplicatedStateMachine<String, String> store;

    Adapter() throws Exception {
        String name = "n" + System.getenv("OCTO_NODE");
        System.setProperty("name", name);
        System.setProperty("address", ADDRESS);
        JChannel channel = new JChannel("stack.xml").name(name);
        raft = channel.getProtocolStack().findProtocol(RAFT.class);
        store = new ReplicatedStateMachine<>(channel) {
            @Override
            protected void notifyGet(String key, String value) {
                synchronized (map) {
                    readApplied(key, map.keySet());
                }
            }
        };
        store.timeout(TIMEOUT_MS).allowDirtyReads(false);
        channel.connect("set");
    }

    @Override
    void append(String command) throws Exception {
        if (raft.leader() == null) {
            throw new Refused("no leader is known");
        }
        String[] words = command.split(" ");
        if (words[0].equals("add")) {
            store.put(words[1], words[1]);
        } else {
            store.get(words[1]);
        }
    }

    public static void main(String[] arguments) {
        run(Adapter::new);
    }
}
