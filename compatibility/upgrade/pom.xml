<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>

    <parent>
        <groupId>dev.lockstep</groupId>
        <artifactId>lockstep-compatibility</artifactId>
        <version>0.11.0-SNAPSHOT</version>
    </parent>

    <!--
      The gate fails if it lacks the jar of a published module. It checks:
        - API: japicmp compares every exported package of every published module.
        - Names: configuration keys, Spring properties, metrics, admin routes, commands, flags and chart values still
          exist.
        - Data: released servers are killed, and this version opens their directories and restores their backups.
        - Binaries: the released KV server runs on this version's libraries without recompiling.
        - Mixed clusters: rolling upgrades lose no write, snapshots travel both ways, and hosts can be rolled back to
          0.3 and later.
        - Shards: a move continues after an upgrade and after a rollback, and every key stays on its shard.
        - Deploys: old and new hosts accept a harmless change of an application's types, and stop a faulty one.
        - Promotions: a learner of either version gets its vote from a leader of the other only when it is due.
        - Swaps: a swap of voters that waits or has failed under a leader of one version ends under the other.
        - Transfers: a leader of either version answers the other's request for a transfer of leadership.
        - Sessions: a renewing session of either version applies each command once and in order while hosts restart.
        - TLS: a cluster of old and new hosts and clients moves from plaintext to TLS, and loses no write.
        - Deleted rows: each version opens a store that the other has compacted, and continues its count.
        - ShedLock: old and new lock providers honor each other's entries.
        - Clients: old and new clients and lockstep commands work with old and new hosts.

      The comment on each test class says what it checks for its release. Starting JVMs takes most of the gate's time,
      so add a check to an existing cluster where you can.
    -->
    <artifactId>compatibility-upgrade</artifactId>
    <name>Lockstep compatibility gate</name>
    <description>Builds the released commits and checks their API, data and processes against this version.</description>

    <properties>
        <lockstep.first-release>b7d4f7bca62fde3ffb22ab6492bdccc585b32d3b</lockstep.first-release>
        <lockstep.second-release>4209f61bc6ca237453455b79a8e082df764d04f2</lockstep.second-release>
        <lockstep.third-release>bdf820fb35c6898de11dfbafb7d292e2e34d5271</lockstep.third-release>
        <lockstep.fourth-release>ad471f866dbf026047f01997c595489bdcecf2c2</lockstep.fourth-release>
        <lockstep.fifth-release>0aaed622460c534b0da6d1f39c14395ddf24a4b2</lockstep.fifth-release>
        <lockstep.sixth-release>268aebce4e7213c096eeb7f768c297079300e2c0</lockstep.sixth-release>
        <lockstep.seventh-release>b20fe5e4854fd63e637d3d0a552318c132fc916a</lockstep.seventh-release>
        <lockstep.eighth-release>4b88e917c0e5de36a46c46e6ec8eb968bd2184ac</lockstep.eighth-release>
        <!-- The latest release. The harness also upgrades from it. -->
        <lockstep.released>82ad0b1659fb81033f78b763a88de749317f4d87</lockstep.released>
        <!-- Whole clusters of processes, which have deadlines to keep. -->
        <lockstep.forks>2</lockstep.forks>
        <skipITs>${skipTests}</skipITs>
        <!-- Test dependencies only: japicmp's own libraries need not converge. -->
        <enforcer.skip>true</enforcer.skip>
    </properties>

    <dependencies>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-harness</artifactId>
            <version>${project.version}</version>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-harness</artifactId>
            <version>${project.version}</version>
            <type>test-jar</type>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>example-kv</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>example-bank</artifactId>
            <version>${project.version}</version>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>org.yaml</groupId>
            <artifactId>snakeyaml</artifactId>
            <version>${snakeyaml.version}</version>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>redis.clients</groupId>
            <artifactId>jedis</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-cli</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-coordination</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-jackson</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-rocksdb</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-shards</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <!-- Neither the comparison of its API nor its ShedLock provider needs Spring. -->
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-spring-boot-starter</artifactId>
            <scope>test</scope>
            <exclusions>
                <exclusion>
                    <groupId>*</groupId>
                    <artifactId>*</artifactId>
                </exclusion>
            </exclusions>
        </dependency>
        <dependency>
            <groupId>net.javacrumbs.shedlock</groupId>
            <artifactId>shedlock-core</artifactId>
            <version>${shedlock.version}</version>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>com.github.siom79.japicmp</groupId>
            <artifactId>japicmp</artifactId>
            <version>${japicmp.version}</version>
            <scope>test</scope>
        </dependency>
    </dependencies>

    <build>
        <plugins>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-jar-plugin</artifactId>
                <configuration>
                    <skipIfEmpty>true</skipIfEmpty>
                </configuration>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-failsafe-plugin</artifactId>
                <configuration>
                    <systemPropertyVariables>
                        <lockstep.first-release>${lockstep.first-release}</lockstep.first-release>
                        <lockstep.second-release>${lockstep.second-release}</lockstep.second-release>
                        <lockstep.third-release>${lockstep.third-release}</lockstep.third-release>
                        <lockstep.fourth-release>${lockstep.fourth-release}</lockstep.fourth-release>
                        <lockstep.fifth-release>${lockstep.fifth-release}</lockstep.fifth-release>
                        <lockstep.sixth-release>${lockstep.sixth-release}</lockstep.sixth-release>
                        <lockstep.seventh-release>${lockstep.seventh-release}</lockstep.seventh-release>
                        <lockstep.eighth-release>${lockstep.eighth-release}</lockstep.eighth-release>
                        <lockstep.released>${lockstep.released}</lockstep.released>
                        <maven.home>${maven.home}</maven.home>
                        <maven.repo.local>${settings.localRepository}</maven.repo.local>
                    </systemPropertyVariables>
                </configuration>
            </plugin>
        </plugins>
    </build>
</project>
