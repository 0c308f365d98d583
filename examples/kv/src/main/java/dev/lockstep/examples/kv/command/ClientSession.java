package dev.lockstep.examples.kv.command;

import dev.lockstep.examples.kv.protocol.CommandException;
import dev.lockstep.examples.kv.protocol.RespVersion;
import dev.lockstep.raft.model.Payload;
import java.util.concurrent.ScheduledExecutorService;

/** The state of one client. Confined to the connection's event loop unless noted otherwise. */
public final class ClientSession {
    static final long UNKNOWN = -1;

    private final long id;
    private final ServerContext serverContext;
    private final ScheduledExecutorService loop;
    private final ClientTransaction transaction = new ClientTransaction(this);
    private final Authentication authentication;
    private final Subscriber subscriber;
    private Payload name = Payload.EMPTY;
    private RespVersion protocol = RespVersion.RESP2;

    /**
     * Written by the thread that completes a write, before the reply is sent. Read by later
     * requests.
     */
    private volatile long lastWrite;

    private volatile boolean waitsEnded;

    /**
     * @param loop the connection's event loop
     */
    public ClientSession(long id, ServerContext serverContext, ScheduledExecutorService loop) {
        this.id = id;
        this.serverContext = serverContext;
        this.loop = loop;
        this.authentication = new Authentication(serverContext.settings().password());
        this.subscriber = new Subscriber(serverContext, loop);
    }

    public ClientTransaction transaction() {
        return transaction;
    }

    /** Returns the error for a request of this size that is refused because memory is full. */
    public String memoryRefusal(long requestBytes) {
        long heldBytes = transaction.memoryBytes() + subscriber.memoryBytes();
        return serverContext.requests().refusal(heldBytes + requestBytes);
    }

    public long id() {
        return id;
    }

    public ServerContext serverContext() {
        return serverContext;
    }

    ScheduledExecutorService loop() {
        return loop;
    }

    /**
     * Returns the log index of the client's last write: 0 if there was none, or {@link #UNKNOWN} if
     * its outcome is unknown.
     */
    long lastWrite() {
        return lastWrite;
    }

    public void recordWrite(long index) {
        lastWrite = index;
    }

    public void recordUnknownWrite() {
        lastWrite = UNKNOWN;
    }

    /** Returns whether the client has stopped sending. Callable from any thread. */
    boolean waitsEnded() {
        return waitsEnded;
    }

    public void close() {
        endWaits();
        subscriber.close();
    }

    /** Makes every current and later WAIT reply after its next poll. */
    public void endWaits() {
        waitsEnded = true;
    }

    /** Returns the client's name, which is empty until set. */
    Payload name() {
        return name;
    }

    /**
     * Sets the client's name.
     *
     * @throws CommandException if it contains spaces or special characters, which would break
     *     client listings
     */
    void rename(Payload wanted) {
        for (int i = 0; i < wanted.size(); i++) {
            if (wanted.byteAt(i) < '!' || wanted.byteAt(i) > '~') {
                throw new CommandException(
                        "ERR Client names cannot contain spaces, newlines or special characters.");
            }
        }
        name = wanted;
    }

    public RespVersion protocol() {
        return protocol;
    }

    void useProtocol(RespVersion version) {
        protocol = version;
    }

    /** Returns whether the client could not tell a reply from a message, as in RESP2. */
    boolean expectsOnlyMessages() {
        return protocol == RespVersion.RESP2 && subscriber.isSubscribed();
    }

    public Authentication authentication() {
        return authentication;
    }

    public Subscriber subscriber() {
        return subscriber;
    }

    /** Returns to the state of a new connection. */
    void reset() {
        transaction().reset();
        subscriber.reset();
        authentication.reset();
        protocol = RespVersion.RESP2;
        name = Payload.EMPTY;
    }
}
