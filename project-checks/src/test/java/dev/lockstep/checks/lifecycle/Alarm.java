package dev.lockstep.checks.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.HostFinding;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/**
 * A warning or critical finding that is true at some step of a scenario.
 *
 * @param nodes the hosts that report it
 * @param text a part of its message
 * @param required false if it depends on who leads, so that those hosts need not report it
 */
record Alarm(Collection<String> nodes, String check, String text, boolean required) {
    /** The checks that describe the machine that runs the tests. */
    static final List<String> OF_THE_MACHINE = List.of("disk", "sync", "descriptors", "clock");

    static Alarm on(Collection<String> nodes, String check, String text) {
        return new Alarm(Set.copyOf(nodes), check, text, true);
    }

    Alarm optional() {
        return new Alarm(nodes, check, text, false);
    }

    /** Checks that a host reports its required alarms, and none that is not expected. */
    static void check(String node, List<HostFinding> findings, List<Alarm> expected) {
        List<Alarm> own = expected.stream().filter(each -> each.nodes.contains(node)).toList();
        List<HostFinding> raised =
                findings.stream()
                        .filter(each -> each.isAlarm() && !OF_THE_MACHINE.contains(each.check()))
                        .toList();
        assertThat(raised.stream().filter(each -> own.stream().noneMatch(a -> a.matches(each))))
                .as("false findings of %s", node)
                .isEmpty();
        assertThat(own.stream().filter(a -> a.required && raised.stream().noneMatch(a::matches)))
                .as("missing findings of %s, which has %s", node, raised)
                .isEmpty();
    }

    private boolean matches(HostFinding finding) {
        return finding.check().equals(check) && finding.message().contains(text);
    }
}
