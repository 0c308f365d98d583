package dev.lockstep.examples.kv.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.examples.kv.notification.EventClasses;
import dev.lockstep.examples.kv.server.DirectGroup;
import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.raft.spi.Clock;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class NotificationOptionUpgradeTest {
    @Test
    void waitsForAnOldMemberThatTheReplicaDiscoversWhileCatchingUp() {
        KvStore store = new KvStore();
        DirectGroup group = new DirectGroup(store, Clock.SYSTEM);
        EventClasses wanted = EventClasses.parse("KEA");
        EmbeddedChannel timer = new EmbeddedChannel();

        group.hold();
        new NotificationOption(group, store, wanted).applyOn(timer.eventLoop());
        group.lowestApplicationVersion(0);
        group.release();
        assertThat(group.log()).isEmpty();

        group.lowestApplicationVersion(2);
        timer.advanceTimeBy(1, TimeUnit.SECONDS);
        timer.runScheduledPendingTasks();
        assertThat(store.eventClasses()).isEqualTo(wanted);
        timer.finishAndReleaseAll();
    }
}
