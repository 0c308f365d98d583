<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>

    <parent>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-starter-parent</artifactId>
        <version>@spring-boot-3.version@</version>
        <relativePath/>
    </parent>

    <groupId>dev.lockstep.consumers</groupId>
    <artifactId>rolling-deploy</artifactId>
    <version>1</version>
    <packaging>pom</packaging>
    <description>Packages two releases of an application, and rolls three instances from one to the other.</description>

    <modules>
        <module>release-1</module>
        <module>release-2</module>
        <module>check</module>
    </modules>

    <properties>
        <java.version>25</java.version>
        <maven.test.skip>true</maven.test.skip>
    </properties>

    <dependencyManagement>
        <dependencies>
            <dependency>
                <groupId>dev.lockstep</groupId>
                <artifactId>lockstep-bom</artifactId>
                <version>@project.version@</version>
                <type>pom</type>
                <scope>import</scope>
            </dependency>
        </dependencies>
    </dependencyManagement>
</project>
