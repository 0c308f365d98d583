<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>

    <groupId>dev.lockstep.consumers</groupId>
    <artifactId>gradle</artifactId>
    <version>1</version>
    <packaging>pom</packaging>
    <description>Runs build.gradle with Maven's repositories.</description>

    <build>
        <plugins>
            <plugin>
                <groupId>org.codehaus.mojo</groupId>
                <artifactId>exec-maven-plugin</artifactId>
                <version>@exec-plugin.version@</version>
                <executions>
                    <execution>
                        <phase>process-classes</phase>
                        <goals>
                            <goal>exec</goal>
                        </goals>
                        <configuration>
                            <executable>gradle</executable>
                            <arguments>
                                <argument>--no-daemon</argument>
                                <argument>--console=plain</argument>
                                <argument>-Plockstep=@project.version@</argument>
                                <argument>-Pboot3=@spring-boot-3.version@</argument>
                                <argument>-Pboot4=@spring-boot-4.version@</argument>
                                <argument>-Pshedlock=@shedlock.version@</argument>
                                <argument>-Psources=@project.build.directory@/shared-sources</argument>
                                <argument>-Ptutorial=@project.basedir@/../../docs/guides/getting-started.md</argument>
                                <argument>-PlocalRepository=${settings.localRepository}</argument>
                                <argument>-PremoteRepository=${consumer.repository}</argument>
                                <argument>run</argument>
                            </arguments>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
        </plugins>
    </build>
</project>
