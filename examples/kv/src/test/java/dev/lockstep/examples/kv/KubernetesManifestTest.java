package dev.lockstep.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.config.AdminConfig;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.model.PeerAddress;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicy;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;
import picocli.CommandLine;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;
import tools.jackson.databind.json.JsonMapper;

/** Checks the manifest against the Kubernetes API model and the server's configuration loader. */
@Tag("slow")
class KubernetesManifestTest {
    private static final Path MANIFEST = Path.of("../../deploy/kubernetes/kv.yaml");
    private static final Path RESTORE = MANIFEST.resolveSibling("restore.yaml");

    private static final Map<String, Class<? extends HasMetadata>> KINDS =
            Map.of(
                    "Service",
                    Service.class,
                    "StatefulSet",
                    StatefulSet.class,
                    "NetworkPolicy",
                    NetworkPolicy.class,
                    "PodDisruptionBudget",
                    PodDisruptionBudget.class);

    @TempDir private Path secret;

    @Test
    void everyFieldExistsInTheKubernetesApi() throws IOException {
        String manifest = Files.readString(MANIFEST);
        parseStrictly(manifest);
        parseStrictly(Files.readString(RESTORE));
        assertThatThrownBy(() -> parseStrictly(manifest.replace("httpGet", "httpget")))
                .hasMessageContaining("httpget");
    }

    @Test
    void podsStartTogetherAndStopOnlyWithinTheDisruptionBudget() throws IOException {
        Object set = document(MANIFEST, "StatefulSet");
        assertThat(get(set, "spec.podManagementPolicy")).isEqualTo("Parallel");
        assertThat(get(set, "spec.updateStrategy.type")).isEqualTo("RollingUpdate");
        assertThat(get(set, "spec.template.spec.containers").toString()).contains("/pre-stop");

        Object budget = document(MANIFEST, "PodDisruptionBudget");
        assertThat(get(budget, "metadata.name")).isEqualTo(get(set, "metadata.name"));
        assertThat(get(budget, "spec.selector")).isEqualTo(get(set, "spec.selector"));
        assertThat(get(budget, "spec.maxUnavailable")).isEqualTo(1);
        assertThat(get(budget, "spec.unhealthyPodEvictionPolicy")).isEqualTo("IfHealthyBudget");
    }

    @Test
    void everyPortHasTlsAndCredentialsFromASecret() throws IOException {
        Object pod = get(document(MANIFEST, "StatefulSet"), "spec.template.spec");
        Object container = get(pod, "containers.kv");
        Map<String, String> variables = environment(container, "kv-0");
        Map.of(
                        "LOCKSTEP_TLS_KEY", "tls",
                        "LOCKSTEP_ADMIN_TLS_KEY", "https",
                        "LOCKSTEP_REDIS_TLS_KEY", "redis",
                        "LOCKSTEP_ADMIN_TOKEN_FILE", "token",
                        "LOCKSTEP_REQUIREPASS_FILE", "password")
                .forEach(
                        (variable, volume) -> {
                            Object path = get(container, "volumeMounts." + volume + ".mountPath");
                            assertThat(variables.get(variable)).startsWith(path + "/");
                            assertThat(get(pod, "volumes." + volume + ".secret")).isNotNull();
                        });
        assertThat(variables.keySet()).noneMatch(name -> name.matches(".*(PLAINTEXT|UNPROTECTED)"));
        for (String caller :
                List.of("lifecycle.preStop", "startupProbe", "livenessProbe", "readinessProbe")) {
            assertThat(get(container, caller + ".httpGet.scheme")).as(caller).isEqualTo("HTTPS");
        }
    }

    @Test
    void restorePodsUseTheServersVolumesAndUser() throws IOException {
        Object servers = document(MANIFEST, "StatefulSet");
        Object restore = document(RESTORE, "StatefulSet");
        for (String path :
                List.of(
                        "metadata.name",
                        "spec.replicas",
                        "spec.volumeClaimTemplates",
                        "spec.template.spec.securityContext",
                        "spec.template.spec.containers.kv.image",
                        "spec.template.spec.containers.kv.volumeMounts.backups",
                        "spec.template.spec.containers.kv.volumeMounts.data")) {
            assertThat(get(restore, path)).as(path).isNotNull().isEqualTo(get(servers, path));
        }
        assertThat(get(restore, "spec.template.metadata.labels"))
                .isEqualTo(get(restore, "spec.selector.matchLabels"))
                .isNotEqualTo(get(servers, "spec.selector.matchLabels"));
    }

    private static void parseStrictly(String manifest) {
        ObjectMapper mapper =
                JsonMapper.builder()
                        .annotationIntrospector(new NoExtraFields())
                        .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                        .build();
        for (Object document : new Yaml().loadAll(manifest)) {
            Class<? extends HasMetadata> kind = KINDS.get((String) get(document, "kind"));
            assertThat(mapper.convertValue(document, kind).getApiVersion())
                    .isEqualTo(HasMetadata.getApiVersion(kind));
        }
    }

    /** By default the model collects unknown fields in a map. */
    private static final class NoExtraFields extends JacksonAnnotationIntrospector {
        private static final long serialVersionUID = 1;

        @Override
        public Boolean hasAnySetter(MapperConfig<?> config, Annotated member) {
            return false;
        }
    }

    @Test
    void everyPodHasAValidConfigurationThatMatchesItsPortsAndVolumes() throws IOException {
        Object set = document(MANIFEST, "StatefulSet");
        Object container = get(set, "spec.template.spec.containers.kv");
        List<PeerAddress> pods = new ArrayList<>();
        for (int i = 0; i < (int) get(set, "spec.replicas"); i++) {
            String pod = get(set, "metadata.name") + "-" + i;
            pods.add(
                    PeerAddress.parse(
                            "%s=%s.%s:%s"
                                    .formatted(
                                            pod,
                                            pod,
                                            get(set, "spec.serviceName"),
                                            get(container, "ports.raft.containerPort"))));
        }
        assertThat(pods).hasSize(3);
        for (PeerAddress pod : pods) {
            Map<String, String> variables = environment(container, pod.node().value());
            Path token = Files.writeString(secret.resolve("token"), UUID.randomUUID() + "\n");
            assertThat(variables.put("LOCKSTEP_ADMIN_TOKEN_FILE", token.toString()))
                    .isEqualTo(get(container, "volumeMounts.token.mountPath") + "/token");

            CommandLine line = new CommandLine(new Server());
            ServerConfig sources = Server.configure(line, variables);
            line.parseArgs();
            HostConfig config = sources.load();
            AdminConfig.builder(config); // throws if an admin key is invalid

            assertThat(config.node()).isEqualTo(pod.node());
            assertThat(config.peers()).isEqualTo(pods);
            assertThat(config.transportOptions().bindAddress().getPort()).isEqualTo(pod.port());
            assertThat(config.directory().toString())
                    .startsWith(get(container, "volumeMounts.data.mountPath") + "/");
            assertThat(variables.get("LOCKSTEP_BACKUP_DIRECTORY"))
                    .isEqualTo(get(container, "volumeMounts.backups.mountPath"));
            assertThat(List.of(variables.get("LOCKSTEP_FOUNDERS").split(",", -1)))
                    .isEqualTo(pods.stream().map(each -> each.node().value()).toList());
            assertThat(option(line, "--redis-port"))
                    .isEqualTo(get(container, "ports.redis.containerPort"));
            Object adminPort = get(container, "ports.admin.containerPort");
            assertThat(option(line, "--http-port")).isEqualTo(adminPort);
            assertThat(variables)
                    .containsEntry(
                            "LOCKSTEP_ADMIN_ADVERTISE", "https://" + pod.host() + ":" + adminPort);
            assertThat(unknown(variables, line)).isEmpty();
        }
    }

    /** The server only warns about these. */
    private static List<String> unknown(Map<String, String> variables, CommandLine line) {
        Map<String, String> keys = new HashMap<>(variables);
        for (String option : line.getCommandSpec().optionsMap().keySet()) {
            keys.remove("LOCKSTEP" + option.replaceAll("-+", "_").toUpperCase(Locale.ROOT));
        }
        List<String> unknown = new ArrayList<>();
        HostConfig.loader().environment(keys, unknown::add);
        return unknown;
    }

    /** Returns the image's variables, overridden by the container's. */
    private static Map<String, String> environment(Object container, String pod)
            throws IOException {
        Map<String, String> variables = new HashMap<>();
        Pattern.compile("(LOCKSTEP_\\w+)=(\\S+)")
                .matcher(Files.readString(Path.of("Dockerfile")))
                .results()
                .forEach(match -> variables.put(match.group(1), match.group(2)));
        for (Object variable : (List<?>) get(container, "env")) {
            String value = (String) get(variable, "value");
            if (value == null) {
                assertThat(get(variable, "valueFrom.fieldRef.fieldPath"))
                        .isEqualTo("metadata.name");
                value = pod;
            }
            variables.put(
                    (String) get(variable, "name"),
                    Pattern.compile("\\$\\((\\w+)\\)")
                            .matcher(value)
                            .replaceAll(match -> variables.get(match.group(1))));
        }
        return variables;
    }

    private static Object option(CommandLine line, String name) {
        return line.getCommandSpec().findOption(name).getValue();
    }

    private static Object document(Path file, String kind) throws IOException {
        for (Object document : new Yaml().loadAll(Files.readString(file))) {
            if (get(document, "kind").equals(kind)) {
                return document;
            }
        }
        throw new AssertionError(file + " has no " + kind);
    }

    /** Follows a dotted path, which selects list items by their names. */
    private static Object get(Object root, String path) {
        Object node = root;
        for (String step : path.split("\\.", -1)) {
            node =
                    node instanceof List<?> items
                            ? items.stream()
                                    .filter(item -> step.equals(get(item, "name")))
                                    .findAny()
                                    .orElseThrow()
                            : ((Map<?, ?>) node).get(step);
        }
        return node;
    }
}
