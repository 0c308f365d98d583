<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>

    <parent>
        <groupId>dev.lockstep</groupId>
        <artifactId>lockstep-parent</artifactId>
        <version>0.6.0-SNAPSHOT</version>
    </parent>

    <artifactId>raft-storage</artifactId>

    <name>Lockstep Raft storage</name>
    <description>The write-ahead log that all groups of a host share, with its recovery and identity file.</description>

    <dependencies>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-core</artifactId>
        </dependency>
    </dependencies>

    <build>
        <plugins>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-enforcer-plugin</artifactId>
                <executions>
                    <execution>
                        <id>enforce-dependencies</id>
                        <goals>
                            <goal>enforce</goal>
                        </goals>
                        <configuration>
                            <rules>
                                <!-- Everything that this artifact may put on an application's class path. -->
                                <bannedDependencies>
                                    <excludes>
                                        <exclude>*</exclude>
                                    </excludes>
                                    <includes>
                                        <include>dev.lockstep:raft-core</include>
                                        <include>org.slf4j:slf4j-api</include>
                                        <include>org.jspecify:jspecify:*:jar:provided</include>
                                        <include>*:*:*:*:test</include>
                                    </includes>
                                </bannedDependencies>
                            </rules>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
        </plugins>
    </build>

    <profiles>
        <profile>
            <!-- Mutation testing; see docs/internals/testing.md. -->
            <id>pit</id>
            <build>
                <plugins>
                    <plugin>
                        <groupId>org.pitest</groupId>
                        <artifactId>pitest-maven</artifactId>
                        <version>${pitest.version}</version>
                        <dependencies>
                            <dependency>
                                <groupId>org.pitest</groupId>
                                <artifactId>pitest-junit5-plugin</artifactId>
                                <version>${pitest-junit5.version}</version>
                            </dependency>
                        </dependencies>
                        <configuration>
                            <targetClasses>
                                <param>dev.lockstep.raft.storage.*</param>
                            </targetClasses>
                            <targetTests>
                                <param>dev.lockstep.raft.storage.*Test</param>
                            </targetTests>
                            <!-- Every crash point, and damage to every byte, of whole workloads take too long to be run thousands of times. -->
                            <excludedTestClasses>
                                <param>dev.lockstep.raft.storage.CrashPointTest</param>
                                <param>dev.lockstep.raft.storage.SnapshotCrashTest</param>
                                <param>dev.lockstep.raft.storage.PreallocationCrashTest</param>
                            </excludedTestClasses>
                            <excludedGroups>
                                <param>slow</param>
                            </excludedGroups>
                            <jvmArgs>
                                <value>-ea</value>
                            </jvmArgs>
                            <threads>1</threads>
                            <mutationThreshold>85</mutationThreshold>
                            <timestampedReports>false</timestampedReports>
                            <outputFormats>
                                <param>XML</param>
                                <param>HTML</param>
                            </outputFormats>
                        </configuration>
                        <executions>
                            <!-- Bound to a phase, since the goal alone would run in raft-core too, which must be in the same build. -->
                            <execution>
                                <id>mutation-coverage</id>
                                <phase>process-test-classes</phase>
                                <goals>
                                    <goal>mutationCoverage</goal>
                                </goals>
                            </execution>
                        </executions>
                    </plugin>
                </plugins>
            </build>
        </profile>
    </profiles>
</project>
