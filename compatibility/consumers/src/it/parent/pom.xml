<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>

    <groupId>dev.lockstep.consumers</groupId>
    <artifactId>parent</artifactId>
    <version>1</version>
    <packaging>pom</packaging>
    <description>Compiles and runs the shared scenario. Inherits nothing from Lockstep's build.</description>

    <properties>
        <maven.compiler.release>25</maven.compiler.release>
        <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
        <consumer.excludes>**/Spring*.java</consumer.excludes>
        <consumer.java>${java.home}/bin/java</consumer.java>
        <consumer.options></consumer.options>
        <consumer.launch>-classpath %classpath dev.lockstep.consumers.PlainConsumer</consumer.launch>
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

    <build>
        <plugins>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-resources-plugin</artifactId>
                <version>@resources-plugin.version@</version>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-compiler-plugin</artifactId>
                <version>@compiler-plugin.version@</version>
                <configuration>
                    <compileSourceRoots>
                        <root>${project.basedir}/src/main/java</root>
                        <root>@project.build.directory@/shared-sources</root>
                    </compileSourceRoots>
                    <excludes>
                        <exclude>${consumer.excludes}</exclude>
                    </excludes>
                </configuration>
            </plugin>
            <plugin>
                <groupId>org.codehaus.mojo</groupId>
                <artifactId>exec-maven-plugin</artifactId>
                <version>@exec-plugin.version@</version>
                <executions>
                    <execution>
                        <id>run</id>
                        <phase>process-classes</phase>
                        <goals>
                            <goal>exec</goal>
                        </goals>
                        <configuration>
                            <executable>${consumer.java}</executable>
                            <commandlineArgs>-ea -XX:TieredStopAtLevel=1 ${consumer.options} ${consumer.launch} ${project.artifactId}</commandlineArgs>
                            <timeout>180000</timeout>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
        </plugins>
    </build>
</project>
