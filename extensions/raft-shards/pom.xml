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

    <artifactId>raft-shards</artifactId>

    <name>Lockstep Raft shards</name>
    <description>A fixed number of groups on a changing set of hosts, called by key.</description>

    <dependencies>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-core</artifactId>
        </dependency>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-testkit</artifactId>
            <scope>test</scope>
        </dependency>
    </dependencies>
</project>
