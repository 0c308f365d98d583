package dev.lockstep.raft.coordination.tree;

import static java.util.Objects.requireNonNull;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The root of an immutable, weight-balanced search tree; null is the empty tree. An update copies
 * the paths to the changed keys, and shares all other nodes.
 */
record Node<V>(@Nullable Node<V> left, String key, V value, @Nullable Node<V> right, int size) {
    // The parameters of Adams's trees. Other integers do not keep the balance.
    private static final int MAX_SIZE_RATIO = 3;
    private static final int DOUBLE_ROTATION_RATIO = 2;

    static int sizeOf(@Nullable Node<?> tree) {
        return tree == null ? 0 : tree.size;
    }

    static <V> @Nullable V find(@Nullable Node<V> tree, String key) {
        while (tree != null) {
            int order = key.compareTo(tree.key);
            if (order == 0) {
                return tree.value;
            }
            tree = order < 0 ? tree.left : tree.right;
        }
        return null;
    }

    /** Counts the keys before the given one. */
    static int rank(@Nullable Node<?> tree, String key) {
        if (tree == null) {
            return 0;
        }
        return key.compareTo(tree.key) <= 0
                ? rank(tree.left, key)
                : sizeOf(tree.left) + 1 + rank(tree.right, key);
    }

    static <V> Node<V> at(@Nullable Node<V> tree, int index) {
        Node<V> node = requireNonNull(tree);
        for (int before = sizeOf(node.left); index != before; before = sizeOf(node.left)) {
            node = requireNonNull(index < before ? node.left : node.right);
            index -= index < before ? 0 : before + 1;
        }
        return node;
    }

    /** Iterates in the order of the keys, from an index to the end. */
    static <V, T> Iterator<T> iterator(
            @Nullable Node<V> tree, int index, Function<Node<V>, T> element) {
        Deque<Node<V>> path = new ArrayDeque<>();
        descend(tree, index, path);
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return !path.isEmpty();
            }

            @Override
            public T next() {
                Node<V> next = path.pop();
                descend(next.right, 0, path);
                return element.apply(next);
            }
        };
    }

    private static <V> void descend(@Nullable Node<V> tree, int index, Deque<Node<V>> path) {
        while (tree != null) {
            if (index == 0 || index <= sizeOf(tree.left)) {
                path.push(tree);
                tree = tree.left;
            } else {
                index -= sizeOf(tree.left) + 1;
                tree = tree.right;
            }
        }
    }

    /** Gives each of the sorted, distinct keys the value at its index; null removes the key. */
    static <V> @Nullable Node<V> update(
            @Nullable Node<V> tree, String[] keys, IntFunction<@Nullable V> values) {
        return update(tree, keys, 0, keys.length, values);
    }

    private static <V> @Nullable Node<V> update(
            @Nullable Node<V> tree,
            String[] keys,
            int from,
            int to,
            IntFunction<@Nullable V> values) {
        if (from == to) {
            return tree;
        }
        int at = tree == null ? (from + to) >>> 1 : Arrays.binarySearch(keys, from, to, tree.key);
        if (tree != null && at < 0) {
            Node<V> left = update(tree.left, keys, from, -at - 1, values);
            return join(left, tree.key, tree.value, update(tree.right, keys, -at - 1, to, values));
        }
        Node<V> left = update(tree == null ? null : tree.left, keys, from, at, values);
        Node<V> right = update(tree == null ? null : tree.right, keys, at + 1, to, values);
        V value = values.apply(at);
        if (value != null) {
            return join(left, keys[at], value, right);
        }
        if (left == null || right == null) {
            return left == null ? right : left;
        }
        Node<V> first = at(right, 0);
        return join(left, first.key, first.value, right.withoutFirst());
    }

    private @Nullable Node<V> withoutFirst() {
        return left == null ? right : join(left.withoutFirst(), key, value, right);
    }

    /** Joins trees of any sizes, by descending the larger until the sizes match. */
    private static <V> Node<V> join(
            @Nullable Node<V> left, String key, V value, @Nullable Node<V> right) {
        if (left != null && outweighs(left, right)) {
            return rotate(left.left, left.key, left.value, join(left.right, key, value, right));
        }
        if (right != null && outweighs(right, left)) {
            return rotate(join(left, key, value, right.left), right.key, right.value, right.right);
        }
        return of(left, key, value, right);
    }

    private static <V> Node<V> rotate(
            @Nullable Node<V> left, String key, V value, @Nullable Node<V> right) {
        if (left != null && outweighs(left, right)) {
            Node<V> inner = left.right;
            return inner == null || inner.size < DOUBLE_ROTATION_RATIO * sizeOf(left.left)
                    ? left.between(left.left, of(inner, key, value, right))
                    : inner.between(
                            left.between(left.left, inner.left),
                            of(inner.right, key, value, right));
        }
        if (right != null && outweighs(right, left)) {
            Node<V> inner = right.left;
            return inner == null || inner.size < DOUBLE_ROTATION_RATIO * sizeOf(right.right)
                    ? right.between(of(left, key, value, inner), right.right)
                    : inner.between(
                            of(left, key, value, inner.left),
                            right.between(inner.right, right.right));
        }
        return of(left, key, value, right);
    }

    private static boolean outweighs(Node<?> tree, @Nullable Node<?> sibling) {
        return tree.size > Math.max(1, MAX_SIZE_RATIO * sizeOf(sibling));
    }

    private Node<V> between(@Nullable Node<V> newLeft, @Nullable Node<V> newRight) {
        return of(newLeft, key, value, newRight);
    }

    private static <V> Node<V> of(
            @Nullable Node<V> left, String key, V value, @Nullable Node<V> right) {
        return new Node<>(left, key, value, right, sizeOf(left) + 1 + sizeOf(right));
    }
}
