import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.retry.RetryPolicies;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.MD5FileUtil;

/** A state machine of Apache Ratis over gRPC. Each node submits its commands with the library's client. */
final class Adapter extends Server {
    private static final int RAFT_PORT = 7001;

    private final Elements elements = new Elements(this);
    private final RaftClient client;

    private final class StateMachine extends BaseStateMachine {
        private final SimpleStateMachineStorage storage = new SimpleStateMachineStorage();
        private File folder;

        @Override
        public void initialize(RaftServer server, RaftGroupId group, RaftStorage raftStorage) throws IOException {
            super.initialize(server, group, raftStorage);
            storage.init(raftStorage);
            folder = raftStorage.getStorageDir().getStateMachineDir();
            reinitialize();
        }

        /** The server calls this for each chunk of a snapshot that it receives, and reinitialize after the last. */
        @Override
        public synchronized void pause() {
            if (getLifeCycle().compareAndTransition(LifeCycle.State.RUNNING, LifeCycle.State.PAUSING)) {
                getLifeCycle().transition(LifeCycle.State.PAUSED);
            }
        }

        @Override
        public synchronized void reinitialize() throws IOException {
            getLifeCycle().startAndTransition(() -> {
                // The storage does not notice a snapshot that the server has received.
                for (File file : folder.listFiles()) {
                    if (SimpleStateMachineStorage.SNAPSHOT_REGEX.matcher(file.getName()).matches()) {
                        register(file, MD5FileUtil.readStoredMd5ForFile(file));
                    }
                }
                SingleFileSnapshotInfo snapshot = storage.getLatestSnapshot();
                if (snapshot != null) {
                    elements.load(snapshot.getFile().getPath());
                    setLastAppliedTermIndex(snapshot.getTermIndex());
                }
            }, IOException.class);
        }

        @Override
        public StateMachineStorage getStateMachineStorage() {
            return storage;
        }

        @Override
        public synchronized CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
            LogEntryProto entry = transaction.getLogEntry();
            elements.apply(entry.getStateMachineLogEntry().getLogData().toStringUtf8());
            updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
            return CompletableFuture.completedFuture(Message.EMPTY);
        }

        @Override
        public synchronized long takeSnapshot() throws IOException {
            TermIndex applied = getLastAppliedTermIndex();
            File file = storage.getSnapshotFile(applied.getTerm(), applied.getIndex());
            elements.save(file.toPath());
            register(file, MD5FileUtil.computeAndSaveMd5ForFile(file));
            return applied.getIndex();
        }

        private void register(File snapshot, MD5Hash digest) {
            TermIndex last = SimpleStateMachineStorage.getTermIndexFromSnapshotFile(snapshot);
            storage.updateLatestSnapshot(new SingleFileSnapshotInfo(new FileInfo(snapshot.toPath(), digest), last));
        }
    }

    Adapter() throws IOException {
        RaftProperties properties = new RaftProperties();
        GrpcConfigKeys.Server.setPort(properties, RAFT_PORT);
        properties.set("raft.server.storage.dir", DATA.resolve("ratis").toString());
        properties.set("raft.server.rpc.timeout.min", "500ms");
        properties.set("raft.server.rpc.timeout.max", "1000ms");
        properties.set("raft.server.leaderelection.leader.step-down.wait-time", "2s");
        properties.set("raft.server.snapshot.auto.trigger.enabled", "true");
        properties.set("raft.server.snapshot.auto.trigger.threshold", "20");
        properties.set("raft.server.log.purge.upto.snapshot.index", "true");
        properties.set("raft.server.log.purge.gap", "10");
        properties.set("raft.server.log.segment.size.max", "1KB"); // Only whole segments are purged.
        properties.set("raft.server.log.preallocated.size", "1KB");
        properties.set("raft.server.log.appender.wait-time.min", "100ms"); // Otherwise, it retries every 10 ms.
        properties.set("raft.client.rpc.request.timeout", TIMEOUT_MS + "ms");

        List<RaftPeer> peers = new ArrayList<>();
        for (String address : ADDRESSES) {
            peers.add(RaftPeer.newBuilder().setId(address).setAddress(address + ":" + RAFT_PORT).build());
        }
        RaftGroup group = RaftGroup.valueOf(RaftGroupId.valueOf(new UUID(0, 1)), peers);
        RaftServer.newBuilder().setServerId(RaftPeerId.valueOf(ADDRESS)).setGroup(group).setProperties(properties)
            .setStateMachine(new StateMachine()).build().start();
        client = RaftClient.newBuilder().setRaftGroup(group).setProperties(properties)
            .setRetryPolicy(RetryPolicies.noRetry()).build();
    }

    @Override
    void append(String command) throws IOException {
        RaftClientReply reply = client.io().send(Message.valueOf(command));
        if (!reply.isSuccess()) {
            throw new IOException(reply.getException());
        }
    }

    public static void main(String[] arguments) {
        run(Adapter::new);
    }
}
