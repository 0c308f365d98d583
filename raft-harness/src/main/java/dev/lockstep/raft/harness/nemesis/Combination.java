package dev.lockstep.raft.harness.nemesis;

import dev.lockstep.raft.harness.cluster.Cluster;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Faults of different layers that are active together. */
final class Combination implements Nemesis {
    private final List<SingleFault> parts;

    Combination(List<SingleFault> parts) {
        this.parts = parts.stream().sorted(Comparator.comparing(SingleFault::layer)).toList();
        for (int i = 1; i < this.parts.size(); i++) {
            SingleFault first = this.parts.get(i - 1);
            SingleFault second = this.parts.get(i);
            if (first.layer() == second.layer()) {
                throw new IllegalArgumentException(
                        first.name()
                                + " and "
                                + second.name()
                                + " control the same part of the cluster and cannot be active"
                                + " together; separate them with a comma to run them in turn");
            }
        }
    }

    @Override
    public String name() {
        return parts.stream().map(Nemesis::name).collect(Collectors.joining("+"));
    }

    @Override
    public Optional<String> unsupported(Cluster cluster) {
        return parts.stream().flatMap(part -> part.unsupported(cluster).stream()).findFirst();
    }

    @Override
    public boolean needsPreviousVersion() {
        return parts.stream().anyMatch(Nemesis::needsPreviousVersion);
    }

    @Override
    public void inject(Episode episode) throws IOException, InterruptedException {
        parts.get(0).inject(episode);
        for (Nemesis part : parts.subList(1, parts.size())) {
            // Heal in stages, so that a paused leader, for example, resumes while still isolated.
            episode.onHeal(episode::waitOneStep);
            part.inject(episode);
        }
    }
}
