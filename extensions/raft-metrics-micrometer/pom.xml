<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>

    <parent>
        <groupId>dev.lockstep</groupId>
        <artifactId>lockstep-parent</artifactId>
        <version>0.12.0-SNAPSHOT</version>
        <relativePath>../../pom.xml</relativePath>
    </parent>

    <artifactId>raft-metrics-micrometer</artifactId>

    <name>Lockstep Raft metrics for Micrometer</name>
    <description>Registers what a host measures with a Micrometer registry.</description>

    <dependencies>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-core</artifactId>
        </dependency>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-shards</artifactId>
            <optional>true</optional>
        </dependency>
        <dependency>
            <groupId>io.micrometer</groupId>
            <artifactId>micrometer-core</artifactId>
        </dependency>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-storage</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-transport-netty</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-testkit</artifactId>
            <scope>test</scope>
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
                                <!-- Direct dependencies only: Micrometer chooses its own. -->
                                <bannedDependencies>
                                    <searchTransitive>false</searchTransitive>
                                    <excludes>
                                        <exclude>*</exclude>
                                    </excludes>
                                    <includes>
                                        <include>dev.lockstep:raft-core</include>
                                        <include>dev.lockstep:raft-shards</include>
                                        <include>io.micrometer:micrometer-core</include>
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
</project>
