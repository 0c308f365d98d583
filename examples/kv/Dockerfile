# Build the jars first: mvn -q -Dquick -DskipTests -pl examples/kv -am package
# BASE is any image with Java 25 or later, bash and coreutils, and with openssl if the HTTP port has TLS.
ARG BASE=eclipse-temurin:25-jre
FROM ${BASE}

# A new volume takes its owner and mode from this directory.
RUN ["install", "-d", "-m", "0750", "-o", "10001", "-g", "10001", "/data"]
VOLUME /data

ENV LOCKSTEP_DATA=/data \
    LOCKSTEP_BIND=0.0.0.0 \
    LOCKSTEP_HTTP_BIND=0.0.0.0 \
    LOCKSTEP_HTTP_PORT=8080
# Redis clients, Raft peers, health and metrics
EXPOSE 6379 7100 8080

# Asks /ready with bash, since the base image may have no HTTP client. A port with TLS gives no HTTP response, and is
# asked again with openssl. The request has no secret and stays in the container, so the certificate is not checked.
HEALTHCHECK --interval=5s --timeout=3s --start-period=60s \
    CMD ["bash", "-c", "ask() { printf 'GET /ready HTTP/1.0\\r\\n\\r\\n'; }; \
    exec 3<>/dev/tcp/127.0.0.1/$LOCKSTEP_HTTP_PORT || exit 1; reply=$(ask >&3; cat <&3); \
    [[ $reply = HTTP/* ]] || reply=$(ask | openssl s_client -quiet -connect 127.0.0.1:$LOCKSTEP_HTTP_PORT); \
    echo \"$reply\"; [[ $reply = 'HTTP/1.'?' 200 '* ]]"]
# A container that restarts may have a new IP address, and the JVM would cache the old one for 30 s.
ENTRYPOINT ["java", "-Dsun.net.inetaddr.ttl=1", "-cp", "/opt/kv/*:/opt/kv/lib/*", "@/opt/kv/jvm.options", "dev.lockstep.examples.kv.Server"]

# The group can read the jars even if they were built under a umask of 027.
COPY --chown=0:10001 target/lib/ /opt/kv/lib/
COPY --chown=0:10001 target/example-kv-*.jar /opt/kv/

# Writes jvm.options, which selects an AOT cache that this step trains.
RUN ["java", "-cp", "/opt/kv/*:/opt/kv/lib/*", "dev.lockstep.examples.kv.demo.AotCache", "/opt/kv"]

COPY --chown=0:10001 target/lockstep.jar /opt/lockstep/
COPY --chown=0:10001 src/main/docker/lockstep /usr/local/bin/
USER 10001:10001
