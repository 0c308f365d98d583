package dev.lockstep.raft.admin.v1;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.Strictness;
import dev.lockstep.raft.admin.api.BackupRequest;
import dev.lockstep.raft.admin.api.Diagnosis;
import dev.lockstep.raft.admin.api.LeadershipResult;
import dev.lockstep.raft.admin.api.MembersRequest;
import dev.lockstep.raft.admin.api.OptionsInfo;
import dev.lockstep.raft.admin.api.OptionsRequest;
import dev.lockstep.raft.admin.api.Promotions;
import dev.lockstep.raft.admin.api.ResetRequest;
import dev.lockstep.raft.admin.api.ResourcesInfo;
import dev.lockstep.raft.admin.api.ShardHostsRequest;
import dev.lockstep.raft.admin.api.ShardSets;
import dev.lockstep.raft.admin.api.SnapshotRequest;
import dev.lockstep.raft.admin.api.TransferRequest;
import dev.lockstep.raft.admin.cluster.ClusterSurvey;
import dev.lockstep.raft.admin.cluster.ClusterView;
import dev.lockstep.raft.admin.cluster.NodeReport;
import dev.lockstep.raft.admin.cluster.PeerClient;
import dev.lockstep.raft.admin.cluster.PreStop;
import dev.lockstep.raft.admin.cluster.SharedCall;
import dev.lockstep.raft.admin.coordination.AtomicLongPageRequest;
import dev.lockstep.raft.admin.coordination.DeleteKeysRequest;
import dev.lockstep.raft.admin.coordination.DeleteRequest;
import dev.lockstep.raft.admin.coordination.KeyPageRequest;
import dev.lockstep.raft.admin.coordination.KeyRequest;
import dev.lockstep.raft.admin.coordination.PutKeyRequest;
import dev.lockstep.raft.admin.coordination.RevokeLockRequest;
import dev.lockstep.raft.admin.coordination.RevokeRequest;
import dev.lockstep.raft.admin.coordination.WatchRequest;
import dev.lockstep.raft.admin.doctor.Comparisons;
import dev.lockstep.raft.admin.doctor.NodeFacts;
import dev.lockstep.raft.admin.local.ActivityRecorder;
import dev.lockstep.raft.admin.local.BackupReporter;
import dev.lockstep.raft.admin.local.FactsCollector;
import dev.lockstep.raft.admin.local.NodeReporter;
import dev.lockstep.raft.admin.local.OptionsReport;
import dev.lockstep.raft.admin.local.PromotionsReport;
import dev.lockstep.raft.model.LeaderBalance;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.transport.netty.platform.NetworkThreads;
import dev.lockstep.raft.transport.netty.tls.ClientPortTls;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** Serves the routes under {@code /v1}. The caller authenticates the requests. No call blocks. */
public final class AdminApi implements AutoCloseable {
    /** The paths of {@link #get} that return application data. */
    public static final List<String> LIST_PATHS =
            List.of("/v1/locks", "/v1/leases", "/v1/leases/owned", "/v1/latches", "/v1/maps");

    /** The other paths of {@link #get}. Nodes read these from each other, without credentials. */
    public static final List<String> STATUS_PATHS =
            List.of(
                    "/v1/node",
                    "/v1/cluster",
                    "/v1/backups",
                    GroupQueries.PAGE_PATH,
                    GroupQueries.DETAIL_PATH,
                    NodeReport.PATH,
                    OptionsInfo.PATH,
                    ResourcesInfo.PATH,
                    NodeFacts.PATH,
                    Diagnosis.PATH,
                    ShardSets.PATH,
                    Promotions.PATH,
                    "/v1/coordination");

    /** The paths that {@link #post} serves. */
    public static final List<String> POST_PATHS =
            List.of(
                    "/v1/members",
                    "/v1/transfer",
                    "/v1/drain",
                    "/v1/resume",
                    "/v1/balance",
                    "/v1/snapshot",
                    ResetRequest.PATH,
                    OptionsRequest.PATH,
                    ShardHostsRequest.PATH,
                    "/v1/backup",
                    "/v1/leases/revoke",
                    "/v1/locks/revoke",
                    "/v1/latches/delete",
                    "/v1/atomic-longs/list",
                    "/v1/atomic-longs/delete",
                    "/v1/map/get",
                    "/v1/map/list",
                    PutKeyRequest.PATH,
                    "/v1/map/delete",
                    "/v1/map/watch");

    private static final int MAX_FAILURES = 50;
    private static final Gson GSON = new GsonBuilder().setStrictness(Strictness.STRICT).create();

    private final RaftHost host;
    private final ExecutorService executor =
            Executors.newSingleThreadExecutor(NetworkThreads.forPool("lockstep-admin-api"));
    private final PeerClient peers;
    private final SharedCall<NodeReport> reports;
    private final ClusterSurvey survey;
    private final PreStop preStop;
    private final Comparisons comparisons = new Comparisons(this::diagnose, System::nanoTime);
    private final List<Runnable> registrations = new ArrayList<>();
    private final SharedCall<Doctor.Result> diagnoses;
    private final GroupQueries queries;
    private final GroupOperations operations;
    private final ReplicaResets resets;
    private final CoordinationApi coordination;
    private final ShardsApi shards;

    /** A response, whose body is a {@link Download} or a record to send as JSON. */
    public record Reply(int status, Object body, Object json) {
        /** Creates a reply. Its JSON is that of the body, and of any fields that the body lacks. */
        static Reply of(int status, Object value) {
            return value instanceof ClusterView view
                    ? new Reply(status, view.info(), view.toJson())
                    : new Reply(status, value, value);
        }
    }

    /** A backup, which the receiver must close. */
    public record Download(Backup backup, boolean compress) {}

    private record NoFields() {}

    /**
     * Creates the API of a host.
     *
     * @param recorder a recorder that already receives the host's events and metrics
     * @param tls the endpoint's credentials, whose CAs verify other endpoints; null without TLS
     * @param admitsCertificates whether a client certificate takes the place of a token
     */
    public AdminApi(
            RaftHost host,
            ActivityRecorder recorder,
            @Nullable ClientPortTls tls,
            boolean admitsCertificates) {
        this.host = host;
        host.groups().forEach(recorder::adopt);
        peers =
                new PeerClient(
                        tls == null ? SSLContext::getDefault : tls::trustOnlyContext, executor);
        // A report is the input of a comparison, so it must neither contain nor start one.
        NodeReporter reporter =
                new NodeReporter(host, recorder, () -> host.findingsWithout(comparisons), executor);
        reports =
                new SharedCall<>(() -> reporter.report().thenApply(this::withStopPhase), executor);
        survey = new ClusterSurvey(host, reports::get, peers, executor);
        preStop = new PreStop(host, survey, executor);
        Doctor doctor =
                new Doctor(
                        survey,
                        this::status,
                        () -> FactsCollector.collect(host),
                        comparisons,
                        executor);
        diagnoses = new SharedCall<>(doctor::diagnose, executor);
        queries = new GroupQueries(host, survey);
        shards = new ShardsApi(host, executor);
        operations = new GroupOperations(host, survey, shards);
        resets = new ReplicaResets(host, survey);
        coordination = new CoordinationApi(host, operations, executor);
        registrations.add(host.reportFindings(comparisons));
        if (tls != null) {
            registrations.add(
                    host.reportCertificates(() -> tls.certificates("admin", admitsCertificates)));
        }
    }

    private NodeReport withStopPhase(NodeReport report) {
        return report.with(preStop.phase());
    }

    /** Returns the wait that precedes this node's termination. */
    public PreStop preStop() {
        return preStop;
    }

    private CompletableFuture<ClusterView> status() {
        if (!shards.runsASet()) {
            return survey.view();
        }
        AtomicReference<ClusterView> latest = new AtomicReference<>();
        return HandoverFilter.survey(
                        () ->
                                survey.view()
                                        .thenApply(view -> latest.updateAndGet(old -> view).info()),
                        RaftOptions.defaults().heartbeatInterval(),
                        executor)
                .thenApply(
                        info ->
                                new ClusterView(
                                        info, Objects.requireNonNull(latest.get()).outage()));
    }

    private CompletableFuture<Doctor.Result> diagnose() {
        return diagnoses.get();
    }

    /** Serves a GET. Failures are replies too. */
    public CompletableFuture<Reply> get(String path, Function<String, @Nullable String> query) {
        return reply(
                () -> {
                    String addressee = query.apply("for");
                    String self = survey.addressee(host.identity().node().toString());
                    if (addressee != null && !addressee.equals(self)) {
                        throw ApiException.notDone(
                                421, "WRONG_NODE", "this is " + self + ", not " + addressee, null);
                    }
                    return switch (path) {
                        case "/v1/node" -> reports.get().thenApply(NodeReport::info);
                        case "/v1/backups" ->
                                CompletableFuture.completedFuture(BackupReporter.report(host));
                        case "/v1/cluster" -> survey.view();
                        case GroupQueries.PAGE_PATH -> queries.page(query);
                        case GroupQueries.DETAIL_PATH -> {
                            if (query.apply(ReplicaResets.PARAMETER) != null) {
                                resets.requireNone(query.apply("name"));
                            }
                            yield queries.detail(query.apply("name"), addressee != null);
                        }
                        case NodeFacts.PATH ->
                                CompletableFuture.completedFuture(FactsCollector.collect(host));
                        case Diagnosis.PATH -> diagnose();
                        case NodeReport.PATH -> {
                            preStop.peerTerminates(query.apply(PreStop.TERMINATING));
                            yield reports.get();
                        }
                        case "/v1/coordination" ->
                                CompletableFuture.completedFuture(coordination.groups());
                        case OptionsInfo.PATH ->
                                CompletableFuture.completedFuture(OptionsReport.of(host));
                        case ResourcesInfo.PATH ->
                                CompletableFuture.completedFuture(
                                        new ResourcesInfo(
                                                host.identity().node().toString(),
                                                host.resources()));
                        case Promotions.PATH ->
                                CompletableFuture.completedFuture(
                                        PromotionsReport.of(host, query.apply("group")));
                        case ShardSets.PATH -> CompletableFuture.completedFuture(shards.sets());
                        case "/v1/locks" -> coordination.locks(query);
                        case "/v1/leases" -> coordination.leases(query);
                        case "/v1/leases/owned" -> coordination.ownedLeases(query);
                        case "/v1/latches" -> coordination.latches(query);
                        case "/v1/maps" -> coordination.maps(query);
                        default -> throw new IllegalArgumentException("not a GET route: " + path);
                    };
                });
    }

    /** Serves a POST. Failures are replies too. */
    public CompletableFuture<Reply> post(String path, String json) {
        return reply(
                () ->
                        switch (path) {
                            case "/v1/members" ->
                                    operations.changeMembers(parse(json, MembersRequest.class));
                            case "/v1/transfer" ->
                                    operations.transfer(parse(json, TransferRequest.class));
                            case "/v1/snapshot" ->
                                    operations.snapshot(parse(json, SnapshotRequest.class));
                            case ResetRequest.PATH -> resets.reset(parse(json, ResetRequest.class));
                            case "/v1/backup" -> backup(parse(json, BackupRequest.class));
                            case OptionsRequest.PATH ->
                                    changeOptions(parse(json, OptionsRequest.class));
                            case ShardHostsRequest.PATH ->
                                    shards.setHosts(parse(json, ShardHostsRequest.class));
                            case "/v1/drain" -> moveLeaders(json, host::drain);
                            case "/v1/resume" -> moveLeaders(json, this::resume);
                            case "/v1/balance" -> moveLeaders(json, host::balanceLeaders);
                            case "/v1/locks/revoke" ->
                                    coordination.revokeLock(parse(json, RevokeLockRequest.class));
                            case "/v1/leases/revoke" ->
                                    coordination.revoke(parse(json, RevokeRequest.class));
                            case "/v1/latches/delete" ->
                                    coordination.deleteLatches(parse(json, DeleteRequest.class));
                            case "/v1/atomic-longs/list" ->
                                    coordination.atomicLongs(
                                            parse(json, AtomicLongPageRequest.class));
                            case "/v1/atomic-longs/delete" ->
                                    coordination.deleteAtomicLongs(
                                            parse(json, DeleteRequest.class));
                            case "/v1/map/get" -> coordination.key(parse(json, KeyRequest.class));
                            case "/v1/map/list" ->
                                    coordination.keys(parse(json, KeyPageRequest.class));
                            case PutKeyRequest.PATH ->
                                    coordination.putKey(parse(json, PutKeyRequest.class));
                            case "/v1/map/delete" ->
                                    coordination.deleteKeys(parse(json, DeleteKeysRequest.class));
                            case "/v1/map/watch" ->
                                    coordination.watch(parse(json, WatchRequest.class));
                            default ->
                                    throw new IllegalArgumentException("not a POST route: " + path);
                        });
    }

    private CompletableFuture<OptionsInfo> changeOptions(OptionsRequest request) {
        return CompletableFuture.completedFuture(
                ApiException.validated(() -> OptionsReport.after(host, request)));
    }

    private CompletableFuture<LeaderBalance> resume() {
        host.resume();
        return CompletableFuture.completedFuture(
                new LeaderBalance(new TreeMap<>(), new TreeMap<>()));
    }

    private CompletableFuture<Download> backup(BackupRequest request) {
        return operations
                .fullReplica(request.group())
                .thenCompose(group -> group.backup())
                .thenApply(backup -> new Download(backup, request.compress()));
    }

    private CompletableFuture<LeadershipResult> moveLeaders(
            String json, Supplier<CompletableFuture<LeaderBalance>> operation) {
        parse(json, NoFields.class);
        return operation
                .get()
                .thenApply(
                        result -> {
                            Map<String, String> failures = new TreeMap<>();
                            result.kept().entrySet().stream()
                                    .limit(MAX_FAILURES)
                                    .forEach(
                                            kept ->
                                                    failures.put(
                                                            kept.getKey().name(),
                                                            (kept.getValue() instanceof NotDone
                                                                            ? ""
                                                                            : "outcome unknown: ")
                                                                    + kept.getValue()
                                                                            .getMessage()));
                            return new LeadershipResult(
                                    host.identity().node().toString(),
                                    host.isDraining(),
                                    result.moved().size(),
                                    host.status().led(),
                                    result.kept().size(),
                                    failures);
                        });
    }

    private CompletableFuture<Reply> reply(Supplier<CompletableFuture<?>> handler) {
        return CompletableFuture.completedFuture(handler)
                .thenComposeAsync(
                        call -> call.get().thenApply(body -> Reply.of(200, body)), executor)
                .exceptionally(
                        failure -> {
                            ApiException error = ApiException.of(failure);
                            return Reply.of(error.status(), error.error());
                        });
    }

    /** Refuses unknown fields: ignoring a misspelled one would make a different change. */
    private static <T extends Record> T parse(String json, Class<T> type) {
        List<String> fields =
                Stream.of(type.getRecordComponents()).map(RecordComponent::getName).toList();
        String expected = "the body must be a JSON object with fields from " + fields;
        try {
            if (!(GSON.fromJson(json.isBlank() ? "{}" : json, JsonElement.class)
                            instanceof JsonObject object)
                    || !fields.containsAll(object.keySet())) {
                throw ApiException.badRequest(expected);
            }
            return GSON.fromJson(json.isBlank() ? "{}" : json, type);
        } catch (JsonParseException e) {
            throw ApiException.badRequest(expected + ": " + e.getMessage());
        }
    }

    /** Answers the requests that only wait, so that they do not delay closing. */
    public void stop() {
        coordination.close();
        preStop.close();
    }

    @Override
    public void close() {
        stop();
        registrations.forEach(Runnable::run);
        peers.close();
        executor.shutdown();
    }
}
