package dev.lockstep.raft.harness.nemesis;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** Combines two or three of the faults that the cluster supports, chosen at random per episode. */
record RandomCombination(List<SingleFault> faults) implements Nemesis {
    @Override
    public String name() {
        return "combined";
    }

    @Override
    public void inject(Episode episode) throws IOException, InterruptedException {
        List<SingleFault> candidates = new ArrayList<>(faults);
        Collections.shuffle(candidates, episode.random());
        int count = episode.random().nextInt(2, 4);
        Set<Layer> used = EnumSet.noneOf(Layer.class);
        List<SingleFault> parts = new ArrayList<>();
        for (SingleFault fault : candidates) {
            if (parts.size() < count
                    && !fault.needsPreviousVersion()
                    && fault.unsupported(episode.cluster()).isEmpty()
                    && used.add(fault.layer())) {
                parts.add(fault);
            }
        }
        new Combination(parts).inject(episode);
    }
}
