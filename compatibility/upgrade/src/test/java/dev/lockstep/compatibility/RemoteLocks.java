package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

/** Sends the requests of {@link JobLocks} to a cluster's hosts. */
record RemoteLocks(MixedCluster cluster) {
    /** Contends for a lock, and leaves {@code held-HOLDER} and {@code kept-HOLDER} taken. */
    void share(String holder, String rival) throws Exception {
        String job = "job-" + holder;
        assertReply(holder, "lock " + job, true);
        assertReply(rival, "lock " + job, false);
        assertReply(holder, "extend " + job, true);
        assertReply(rival, "lock " + job, false);
        assertReply(holder, "unlock " + job, true);
        assertReply(rival, "exists " + job, false);

        assertReply(holder, "lock-until-ended " + job, true);
        assertReply(rival, "lock " + job, true);
        assertReply(holder, "unlock " + job, true); // too late to affect the rival's lock
        assertReply(holder, "lock " + job, false);
        assertReply(rival, "extend " + job, true);
        assertReply(rival, "unlock " + job, true);
        assertReply(holder, "exists " + job, false);

        assertReply(holder, "lock held-" + holder, true);
        assertReply(holder, "lock-at-least kept-" + holder, true);
        assertReply(holder, "unlock kept-" + holder, true);
    }

    void assertReply(String node, String request, boolean expected) throws Exception {
        assertThat(cluster.host(node).ask(request))
                .as("'%s' on %s", request, node)
                .isEqualTo(Boolean.toString(expected));
    }
}
