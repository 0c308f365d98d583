package dev.lockstep.checks;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathFactory;
import javax.xml.xpath.XPathNodes;
import org.junit.jupiter.api.Test;

/** Maven chooses each artifact's version separately, so a careless list mixes Netty 4.1 and 4.2. */
class NettyDependenciesTest {
    private static final String INHERITED =
            "/project/dependencies/dependency[groupId='io.netty']"
                    + "[not(optional='true' or scope='test')]/artifactId";

    @Test
    void librariesDeclareAllOfNettysCoreOrNoneAndNoNativeTransport() throws Exception {
        List<String> users = new ArrayList<>();
        for (Path module : PublishedModules.folders()) {
            List<String> artifacts = inherited(module.resolve("pom.xml"));
            if (!artifacts.isEmpty()) {
                users.add(module.getFileName().toString());
                assertThat(artifacts)
                        .as("%s", module)
                        .contains(
                                "netty-common",
                                "netty-buffer",
                                "netty-resolver",
                                "netty-transport",
                                "netty-handler")
                        .noneMatch(name -> name.matches("netty-(all|transport-.+)"));
            }
        }
        assertThat(users).contains("raft-transport-netty", "raft-admin");
    }

    private static List<String> inherited(Path pom) throws Exception {
        var document =
                DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(pom.toFile());
        List<String> artifacts = new ArrayList<>();
        XPathFactory.newInstance()
                .newXPath()
                .evaluateExpression(INHERITED, document, XPathNodes.class)
                .forEach(node -> artifacts.add(node.getTextContent()));
        return artifacts;
    }
}
