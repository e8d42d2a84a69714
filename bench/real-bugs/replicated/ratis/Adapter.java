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
import org.apache.ratis.protocol.RaftGroupMemberId;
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
    private static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(0, 1));
    private static final RaftPeerId SELF = RaftPeerId.valueOf(ADDRESS);

    private final Elements elements = new Elements(this);
    private final RaftServer server;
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
        public void notifyLeaderChanged(RaftGroupMemberId member, RaftPeerId leader) {
            if (SELF.equals(leader)) {
                announceLeader();
            }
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
        properties.set("raft.server.snapshot.auto.trigger.threshold", Integer.toString(LOG_ENTRIES));
        properties.set("raft.server.snapshot.creation.gap", "1");
        properties.set("raft.server.log.purge.upto.snapshot.index", "true");
        properties.set("raft.server.log.purge.gap", Integer.toString(LOG_ENTRIES));
        properties.set("raft.server.log.segment.size.max", "1KB"); // Only whole segments are purged.
        properties.set("raft.server.log.preallocated.size", "1KB");
        properties.set("raft.server.log.appender.wait-time.min", "100ms"); // Otherwise, it retries every 10 ms.
        properties.set("raft.client.rpc.request.timeout", TIMEOUT_MS + "ms");

        server = RaftServer.newBuilder().setServerId(SELF).setGroup(group(JOINS ? List.of() : FOUNDERS))
            .setProperties(properties).setStateMachine(new StateMachine()).build();
        server.start();
        client = RaftClient.newBuilder().setRaftGroup(group(FOUNDERS)).setProperties(properties)
            .setRetryPolicy(RetryPolicies.noRetry()).build();
    }

    private static RaftPeer peer(String address) {
        return RaftPeer.newBuilder().setId(address).setAddress(address + ":" + RAFT_PORT).build();
    }

    private static RaftGroup group(List<String> addresses) {
        return RaftGroup.valueOf(GROUP, addresses.stream().map(Adapter::peer).toList());
    }

    private static void check(RaftClientReply reply) throws IOException {
        if (!reply.isSuccess()) {
            throw new IOException(reply.getException());
        }
    }

    @Override
    void append(String command) throws IOException {
        check(client.io().send(Message.valueOf(command)));
    }

    @Override
    List<String> local() {
        return elements.list();
    }

    @Override
    void snapshot() throws IOException {
        check(client.getSnapshotManagementApi(SELF).create(TIMEOUT_MS));
    }

    @Override
    void operate(String verb, int number) throws Exception {
        RaftServer.Division division = server.getDivision(GROUP);
        if (!division.getInfo().isLeader()) {
            throw new Refused("this node is not the leader");
        }
        RaftPeer peer = peer(ADDRESSES.get(number - 1));
        if (verb.equals("transfer")) {
            check(client.admin().transferLeadership(peer.getId(), SELF, TIMEOUT_MS));
            return;
        }
        List<RaftPeer> peers = new ArrayList<>(division.getRaftConf().getCurrentPeers());
        peers.remove(peer);
        if (verb.equals("join")) {
            peers.add(peer);
        }
        check(client.admin().setConfiguration(peers));
    }

    public static void main(String[] arguments) {
        run(Adapter::new);
    }
}
