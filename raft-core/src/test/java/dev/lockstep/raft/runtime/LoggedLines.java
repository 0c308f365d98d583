package dev.lockstep.raft.runtime;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Captures one class's log lines with their context, and keeps them out of the test log. */
public final class LoggedLines implements AutoCloseable {
    private final Logger log;
    private final @Nullable Level before;
    private final ListAppender<ILoggingEvent> lines =
            new ListAppender<>() {
                @Override
                protected void append(ILoggingEvent line) {
                    line.prepareForDeferredProcessing(); // captures the current context
                    super.append(line);
                }
            };

    public LoggedLines(Class<?> logging) {
        this(logging.getName());
    }

    public LoggedLines(String logging) {
        this(logging, Level.INFO);
    }

    public LoggedLines(Class<?> logging, Level least) {
        this(logging.getName(), least);
    }

    public LoggedLines(String logging, Level least) {
        log = (Logger) LoggerFactory.getLogger(logging);
        before = log.getLevel();
        log.setLevel(least);
        log.setAdditive(false);
        lines.start();
        log.addAppender(lines);
    }

    public List<String> warnings() {
        return all().stream()
                .filter(line -> line.getLevel().equals(Level.WARN))
                .map(ILoggingEvent::getFormattedMessage)
                .toList();
    }

    public List<String> messages() {
        return all().stream().map(ILoggingEvent::getFormattedMessage).toList();
    }

    public List<ILoggingEvent> all() {
        synchronized (lines) {
            return List.copyOf(lines.list);
        }
    }

    @Override
    public void close() {
        log.detachAppender(lines);
        log.setAdditive(true);
        log.setLevel(before);
    }
}
