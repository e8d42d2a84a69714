import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A state machine of SOFAJRaft, with the default log storage and RPC. */
final class Adapter extends Server {
    private static final int RAFT_PORT = 7001;
    private static final String SNAPSHOT_FILE = "elements";

    private final Elements elements = new Elements(this);
    private final Node node;

    private final class StateMachine extends StateMachineAdapter {
        @Override
        public void onApply(Iterator entries) {
            for (; entries.hasNext(); entries.next()) {
                elements.apply(StandardCharsets.UTF_8.decode(entries.getData().duplicate()).toString());
                if (entries.done() != null) {
                    entries.done().run(Status.OK());
                }
            }
        }

        @Override
        public void onLeaderStart(long term) {
            announceLeader();
        }

        @Override
        public void onSnapshotSave(SnapshotWriter writer, Closure done) {
            try {
                elements.save(Path.of(writer.getPath(), SNAPSHOT_FILE));
                done.run(writer.addFile(SNAPSHOT_FILE) ? Status.OK() : new Status(RaftError.EIO, "addFile fails"));
            } catch (IOException error) {
                done.run(new Status(RaftError.EIO, "%s", error));
            }
        }

        @Override
        public boolean onSnapshotLoad(SnapshotReader reader) {
            try {
                elements.load(Path.of(reader.getPath(), SNAPSHOT_FILE));
                return true;
            } catch (IOException error) {
                error.printStackTrace();
                return false;
            }
        }
    }

    Adapter() {
        Configuration peers = new Configuration();
        for (String address : JOINS ? List.<String>of() : FOUNDERS) {
            peers.addPeer(new PeerId(address, RAFT_PORT));
        }
        NodeOptions options = new NodeOptions();
        options.setInitialConf(peers);
        options.setFsm(new StateMachine());
        options.setLogUri(DATA.resolve("log").toString());
        options.setRaftMetaUri(DATA.resolve("meta").toString());
        options.setSnapshotUri(DATA.resolve("snapshot").toString());
        options.setElectionTimeoutMs(1000);
        options.setRpcInstallSnapshotTimeout(5000); // The default is five minutes.
        options.setSnapshotIntervalSecs(1);
        options.setSnapshotLogIndexMargin(LOG_ENTRIES);
        options.getRaftOptions().setSyncMeta(true);
        node = new RaftGroupService("set", new PeerId(ADDRESS, RAFT_PORT), options).start();
    }

    @Override
    String appender() throws Refused {
        PeerId leader = node.getLeaderId();
        if (leader == null) {
            throw new Refused("no leader is known");
        }
        return leader.getIp();
    }

    @Override
    void append(String command) throws Exception {
        requireLeader();
        await(done -> node.apply(new Task(ByteBuffer.wrap(command.getBytes()), done)));
    }

    @Override
    List<String> local() {
        return elements.list();
    }

    @Override
    void snapshot() throws Exception {
        await(node::snapshot);
    }

    @Override
    void operate(String verb, int number) throws Exception {
        requireLeader();
        PeerId peer = new PeerId(ADDRESSES.get(number - 1), RAFT_PORT);
        if (verb.equals("transfer")) {
            await(done -> done.run(node.transferLeadershipTo(peer)));
            return;
        }
        Configuration peers = new Configuration(node.listPeers());
        if (verb.equals("leave")) {
            peers.removePeer(peer);
        } else if (!peers.contains(peer)) {
            peers.addPeer(peer);
        }
        await(done -> node.changePeers(peers, done));
    }

    private void requireLeader() throws Refused {
        if (!node.isLeader()) {
            throw new Refused("this node is not the leader");
        }
    }

    private static void await(Consumer<Closure> call) throws Exception {
        CompletableFuture<Status> done = new CompletableFuture<>();
        call.accept(done::complete);
        Status status = done.get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
        if (!status.isOk()) {
            throw new IOException(status.toString());
        }
    }

    public static void main(String[] arguments) {
        run(Adapter::new);
    }
}
