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

    <artifactId>raft-coordination</artifactId>

    <name>Lockstep Raft coordination</name>
    <description>Leases, fenced locks, leader election, counters and a watched map.</description>

    <dependencies>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-core</artifactId>
        </dependency>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-client</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-storage-tools</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-testkit</artifactId>
            <scope>test</scope>
        </dependency>
    </dependencies>

    <profiles>
        <profile>
            <id>test-fixtures</id>
            <activation>
                <property>
                    <name>maven.test.skip</name>
                    <value>!true</value>
                </property>
            </activation>
            <dependencies>
                <dependency>
                    <groupId>dev.lockstep</groupId>
                    <artifactId>raft-core</artifactId>
                    <version>${project.version}</version>
                    <type>test-jar</type>
                    <scope>test</scope>
                </dependency>
            </dependencies>
        </profile>
    </profiles>
</project>
