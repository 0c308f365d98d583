package dev.lockstep.raft.jackson;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeName;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The stored names of an interface's subtypes, a record's components or an enum's constants. */
final class StoredNames<T> {
    private final String kind;
    private final Class<?> owner;
    private final Map<String, T> members = new HashMap<>();

    StoredNames(String kind, Class<?> owner) {
        this.kind = kind;
        this.owner = owner;
    }

    /** Registers a component or constant, and returns the name to write. */
    String add(Field field, T member) {
        Retired retired = field.getAnnotation(Retired.class);
        JsonProperty property = field.getAnnotation(JsonProperty.class);
        return retired != null
                ? add(field, retired.value(), field.getName(), member)
                : add(field, property == null ? "" : property.value(), field.getName(), member);
    }

    /** Registers a subtype, and returns the name to write. */
    String add(Class<?> type, T member) {
        JsonTypeName name = type.getAnnotation(JsonTypeName.class);
        return add(type, name == null ? "" : name.value(), type.getSimpleName(), member);
    }

    private String add(AnnotatedElement element, String annotated, String declared, T member) {
        String name = annotated.isEmpty() ? declared : annotated;
        put(name, member);
        JsonAlias aliases = element.getAnnotation(JsonAlias.class);
        if (aliases != null) {
            for (String alias : aliases.value()) {
                put(alias, member);
            }
        }
        return name;
    }

    /** Registers a name that is read. */
    void put(String name, T member) {
        T other = members.putIfAbsent(name, member);
        if (other != null && !other.equals(member)) {
            throw new IllegalArgumentException(
                    owner.getName()
                            + " has two "
                            + kind
                            + "s with the stored name \""
                            + name
                            + "\". Give the newer one another name, with @JsonTypeName on a type"
                            + " or @JsonProperty on a component or constant");
        }
    }

    @Nullable T find(String name) {
        return members.get(name);
    }

    /** Returns the members by stored name and by alias. */
    SortedMap<String, T> all() {
        return new TreeMap<>(members);
    }

    T get(String name) {
        T member = members.get(name);
        if (member == null) {
            throw Shape.unknown(kind, name, owner);
        }
        return member;
    }
}
