<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>

    <!-- No parent, so that importing this BOM manages only Lockstep's artifacts. -->
    <groupId>dev.lockstep</groupId>
    <artifactId>lockstep-bom</artifactId>
    <version>0.12.0-SNAPSHOT</version>
    <packaging>pom</packaging>

    <name>Lockstep BOM</name>
    <description>The versions of Lockstep's published artifacts, which belong together.</description>

    <licenses>
        <license>
            <name>Apache-2.0</name>
            <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
            <distribution>repo</distribution>
        </license>
    </licenses>

    <developers>
        <developer>
            <name>The Lockstep authors</name>
        </developer>
    </developers>

    <dependencyManagement>
        <dependencies>
            <dependency>
                <groupId>dev.lockstep</groupId>
                <artifactId>raft-core</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>dev.lockstep</groupId>
                <artifactId>raft-storage</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>dev.lockstep</groupId>
                <artifactId>raft-storage-tools</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>dev.lockstep</groupId>
                <artifactId>raft-cli</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>dev.lockstep</groupId>
                <artifactId>raft-transport-netty</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>dev.lockstep</groupId>
                <artifactId>raft-client</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>dev.lockstep</groupId>
                <artifactId>raft-admin</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>dev.lockstep</groupId>
                <artifactId>raft-config</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>dev.lockstep</groupId>
                <artifactId>raft-metrics-micrometer</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>dev.lockstep</groupId>
                <artifactId>raft-jackson</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>dev.lockstep</groupId>
                <artifactId>raft-rocksdb</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>dev.lockstep</groupId>
                <artifactId>raft-testkit</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>dev.lockstep</groupId>
                <artifactId>raft-coordination</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>dev.lockstep</groupId>
                <artifactId>raft-shards</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>dev.lockstep</groupId>
                <artifactId>raft-spring-boot-starter</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>dev.lockstep</groupId>
                <artifactId>raft-harness</artifactId>
                <version>${project.version}</version>
            </dependency>
        </dependencies>
    </dependencyManagement>

    <build>
        <pluginManagement>
            <plugins>
                <plugin>
                    <!-- Only so that "mvn spotless:apply" at the top finds its plug-in here too. -->
                    <groupId>com.diffplug.spotless</groupId>
                    <artifactId>spotless-maven-plugin</artifactId>
                    <version>3.12.0</version>
                </plugin>
            </plugins>
        </pluginManagement>
    </build>

    <profiles>
        <profile>
            <!-- As in ../../pom.xml, which this file does not inherit from. -->
            <id>publish</id>
            <build>
                <plugins>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-gpg-plugin</artifactId>
                        <version>3.2.8</version>
                        <executions>
                            <execution>
                                <id>sign</id>
                                <goals>
                                    <goal>sign</goal>
                                </goals>
                            </execution>
                        </executions>
                    </plugin>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-deploy-plugin</artifactId>
                        <version>3.2.0</version>
                    </plugin>
                </plugins>
            </build>
        </profile>
    </profiles>
</project>
