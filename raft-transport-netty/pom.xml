<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>

    <parent>
        <groupId>dev.lockstep</groupId>
        <artifactId>lockstep-parent</artifactId>
        <version>0.12.0-SNAPSHOT</version>
    </parent>

    <artifactId>raft-transport-netty</artifactId>

    <name>Lockstep Raft transport on Netty</name>
    <description>Peer connections over TCP with Netty, and the protobuf wire format.</description>

    <properties>
        <!-- Few JVMs, because some tests release a port and bind it again. -->
        <lockstep.forks>2</lockstep.forks>
        <!-- Generated code runs only on runtimes at least as new as protoc. -->
        <protoc.version>3.25.0</protoc.version>
    </properties>

    <dependencies>
        <dependency>
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-core</artifactId>
        </dependency>
        <!--
          Listed one by one so that Maven resolves them at the same depth, and thus to one version. Never list an
          artifact that only 4.2 has (netty-codec-base): an application's 4.1 BOM would leave it at 4.2. Nor list
          netty-transport-native-unix-common, which comes with whichever netty-handler Maven chooses.
        -->
        <dependency>
            <groupId>io.netty</groupId>
            <artifactId>netty-common</artifactId>
        </dependency>
        <dependency>
            <groupId>io.netty</groupId>
            <artifactId>netty-buffer</artifactId>
        </dependency>
        <dependency>
            <groupId>io.netty</groupId>
            <artifactId>netty-resolver</artifactId>
        </dependency>
        <dependency>
            <groupId>io.netty</groupId>
            <artifactId>netty-transport</artifactId>
        </dependency>
        <dependency>
            <groupId>io.netty</groupId>
            <artifactId>netty-handler</artifactId>
        </dependency>
        <dependency>
            <!-- Optional: other libraries load any epoll that they find, and crash if it is not their Netty's. -->
            <groupId>io.netty</groupId>
            <artifactId>netty-transport-classes-epoll</artifactId>
            <optional>true</optional>
        </dependency>
        <dependency>
            <groupId>io.netty</groupId>
            <artifactId>netty-transport-native-epoll</artifactId>
            <classifier>linux-x86_64</classifier>
            <scope>runtime</scope>
            <optional>true</optional>
        </dependency>
        <dependency>
            <groupId>io.netty</groupId>
            <artifactId>netty-transport-native-epoll</artifactId>
            <classifier>linux-aarch_64</classifier>
            <scope>runtime</scope>
            <optional>true</optional>
        </dependency>
        <dependency>
            <groupId>com.google.protobuf</groupId>
            <artifactId>protobuf-java</artifactId>
        </dependency>
        <dependency>
            <!-- Issues the certificates of the tests. -->
            <groupId>org.bouncycastle</groupId>
            <artifactId>bcpkix-jdk18on</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <!-- OpenSSL: users may add it, and TLS is tested with it and without. -->
            <groupId>io.netty</groupId>
            <artifactId>netty-tcnative-classes</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>io.netty</groupId>
            <artifactId>netty-tcnative-boringssl-static</artifactId>
            <classifier>linux-x86_64</classifier>
            <scope>test</scope>
            <exclusions>
                <exclusion>
                    <groupId>*</groupId>
                    <artifactId>*</artifactId>
                </exclusion>
            </exclusions>
        </dependency>
        <dependency>
            <groupId>io.netty</groupId>
            <artifactId>netty-tcnative-boringssl-static</artifactId>
            <classifier>linux-aarch_64</classifier>
            <scope>test</scope>
            <exclusions>
                <exclusion>
                    <groupId>*</groupId>
                    <artifactId>*</artifactId>
                </exclusion>
            </exclusions>
        </dependency>
        <dependency>
            <!-- Hosts over TLS. -->
            <groupId>dev.lockstep</groupId>
            <artifactId>raft-storage</artifactId>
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
                                <!-- Everything that this artifact may put on an application's class path. -->
                                <bannedDependencies>
                                    <excludes>
                                        <exclude>*</exclude>
                                    </excludes>
                                    <includes>
                                        <include>dev.lockstep:raft-core</include>
                                        <include>org.slf4j:slf4j-api</include>
                                        <include>io.netty:netty-handler</include>
                                        <include>io.netty:netty-transport</include>
                                        <include>io.netty:netty-transport-native-unix-common</include>
                                        <include>io.netty:netty-transport-classes-epoll</include>
                                        <include>io.netty:netty-transport-native-epoll</include>
                                        <include>io.netty:netty-buffer</include>
                                        <include>io.netty:netty-codec-base</include>
                                        <include>io.netty:netty-common</include>
                                        <include>io.netty:netty-resolver</include>
                                        <include>com.google.protobuf:protobuf-java</include>
                                        <include>org.jspecify:jspecify:*:jar:provided</include>
                                        <include>*:*:*:*:test</include>
                                    </includes>
                                </bannedDependencies>
                            </rules>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-compiler-plugin</artifactId>
                <executions>
                    <execution>
                        <id>default-compile</id>
                        <configuration>
                            <compilerArgs combine.children="append">
                                <!-- Generated code is not checked. -->
                                <arg>-Xdoclint/package:-dev.lockstep.raft.transport.netty.wire</arg>
                                <!-- JSpecify annotates the API, but applications do not need it. -->
                                <arg>-Xlint:-exports</arg>
                            </compilerArgs>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-surefire-plugin</artifactId>
                <configuration>
                    <systemPropertyVariables>
                        <io.netty.leakDetection.level>paranoid</io.netty.leakDetection.level>
                        <!-- Tracks every buffer, but takes a stack trace only at its allocation. -->
                        <io.netty.leakDetection.targetRecords>0</io.netty.leakDetection.targetRecords>
                    </systemPropertyVariables>
                </configuration>
            </plugin>
            <plugin>
                <groupId>io.github.ascopes</groupId>
                <artifactId>protobuf-maven-plugin</artifactId>
                <configuration>
                    <protoc>${protoc.version}</protoc>
                </configuration>
            </plugin>
        </plugins>
    </build>

    <profiles>
        <profile>
            <!--
              Active only beside the sources, so applications receive the parent's protobuf-java, which is the latest.
              This module compiles against the line that gRPC uses: code compiled against 4.x does not link on 3.25.
            -->
            <id>oldest-protobuf</id>
            <activation>
                <file>
                    <exists>${basedir}/src/main/protobuf</exists>
                </file>
            </activation>
            <properties>
                <protobuf.version>${oldest-protobuf.version}</protobuf.version>
            </properties>
        </profile>
    </profiles>
</project>
