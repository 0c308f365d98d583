package dev.lockstep.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Document;

class LibraryVersionTest {
    @Test
    void versionIsThatOfTheBuild() throws Exception {
        Document pom =
                DocumentBuilderFactory.newInstance()
                        .newDocumentBuilder()
                        .parse(Path.of("pom.xml").toFile());
        assertThat(RaftHost.libraryVersion())
                .as("update RaftHost.libraryVersion() together with the poms")
                .isEqualTo(
                        XPathFactory.newInstance()
                                .newXPath()
                                .evaluate("/project/parent/version", pom));
    }
}
