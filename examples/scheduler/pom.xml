<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>

    <parent>
        <groupId>dev.lockstep</groupId>
        <artifactId>lockstep-examples</artifactId>
        <version>0.12.0-SNAPSHOT</version>
    </parent>

    <artifactId>example-scheduler</artifactId>

    <name>Lockstep example: scheduler</name>
    <description>A Spring Boot application that runs a scheduled job on one of three instances.</description>

    <dependencies>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-spring-boot-starter</artifactId>
        </dependency>
        <dependency>
            <!-- Needed only because Lockstep's parent POM limits Logback to tests. -->
            <groupId>ch.qos.logback</groupId>
            <artifactId>logback-classic</artifactId>
            <scope>runtime</scope>
        </dependency>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-testkit</artifactId>
            <scope>test</scope>
        </dependency>
    </dependencies>
</project>
