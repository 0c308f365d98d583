package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarFile;
import org.junit.jupiter.api.Test;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.SpringAsmInfo;

/**
 * The starter is compiled with Spring Boot 3's Hibernate, and must link with Spring Boot 4's too.
 */
class NextHibernateTest {
    @Test
    void everyCalledMethodExists() throws IOException {
        List<CallSites.Call> calls = new ArrayList<>();
        for (Class<?> type : List.of(StaleEntities.class, RowMerge.class, StaleElements.class)) {
            Methods methods = new Methods(new ClassReader(type.getName()));
            methods.bodies.forEach(body -> calls.addAll(body.calls));
        }
        calls.removeIf(call -> !call.owner().startsWith("org/hibernate/"));

        try (JarFile next = new JarFile("target/next-hibernate/hibernate-core.jar")) {
            assertThat(calls)
                    .isNotEmpty()
                    .allSatisfy(
                            call ->
                                    assertThat(has(next, call.owner(), call.signature()))
                                            .as("%s", call)
                                            .isTrue());
        }
    }

    private static boolean has(JarFile jar, String owner, String signature) throws IOException {
        var entry = jar.getEntry(owner + ".class");
        if (entry == null && owner.startsWith("org/hibernate/")) {
            return false;
        }
        ClassReader type =
                entry == null ? new ClassReader(owner) : new ClassReader(jar.getInputStream(entry));
        boolean found = new Methods(type).signatures.contains(signature);
        for (String parent : type.getInterfaces()) {
            found = found || has(jar, parent, signature);
        }
        return found || (type.getSuperName() != null && has(jar, type.getSuperName(), signature));
    }

    private static final class Methods extends ClassVisitor {
        final List<String> signatures = new ArrayList<>();
        final List<CallSites> bodies = new ArrayList<>();

        Methods(ClassReader type) {
            super(SpringAsmInfo.ASM_VERSION);
            type.accept(this, ClassReader.SKIP_DEBUG);
        }

        @Override
        public MethodVisitor visitMethod(
                int access, String name, String descriptor, String generic, String[] thrown) {
            signatures.add(name + descriptor);
            bodies.add(new CallSites());
            return bodies.get(bodies.size() - 1);
        }
    }
}
