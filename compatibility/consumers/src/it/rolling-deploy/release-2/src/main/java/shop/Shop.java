package shop;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.TypedClient;
import dev.lockstep.raft.spring.RaftGroups;
import dev.lockstep.raft.spring.RaftHostCustomizer;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.web.context.WebServerPortFileWriter;
import org.springframework.context.annotation.Bean;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * The second release, which adds the group "orders", the command {@link Stock.Take}, and components
 * of the result {@link Stock.Level} and of the stored {@link Stock.Delivery}.
 */
@SpringBootApplication(proxyBeanMethods = false)
@RestController
final class Shop {
    private static final int VERSION = 2;

    private final RaftHost host;
    private final TypedClient<Stock.Change, Stock.Count, Stock.Level> stock;
    private final TypedClient<Orders.Place, Orders.Count, Long> orders;

    Shop(RaftHost host, RaftGroups groups) {
        this.host = host;
        stock = groups.get("stock").typed(Stock.CODECS);
        orders = groups.get("orders").typed(Orders.CODECS);
    }

    public static void main(String[] args) {
        new SpringApplicationBuilder(Shop.class).listeners(new WebServerPortFileWriter()).run(args);
    }

    @Bean
    static RaftHostCustomizer applicationVersion() {
        return builder -> builder.applicationVersion(VERSION);
    }

    /** Tells clients whether they may take and order. The first release would halt on a take. */
    @GetMapping("/upgraded")
    boolean upgraded() {
        return host.group("stock").lowestApplicationVersion() >= VERSION;
    }

    @GetMapping("/stock/{item}")
    long count(@PathVariable String item) {
        return stock.read(new Stock.Count(item)).join().count();
    }

    @PostMapping("/stock/{item}/add")
    long add(@PathVariable String item) {
        return proposeOnce(stock, new Stock.Add(item, 1)).count();
    }

    /** Adds an item, and shows the whole result as this release has decoded it. */
    @PostMapping("/stock/{item}/receipt")
    String receipt(@PathVariable String item) {
        return proposeOnce(stock, new Stock.Add(item, 1)).toString();
    }

    /** Hands over the group "stock" if this host leads it, and returns the leader. */
    @PostMapping("/leader/{node}")
    String lead(@PathVariable String node) {
        RaftGroup group = host.group("stock");
        if (group.status().role() == Role.LEADER
                && !NodeId.of(node).equals(group.status().leader())) {
            group.transferLeadership(NodeId.of(node)).join();
        }
        NodeId leader = group.status().leader();
        return leader == null ? "" : leader.value();
    }

    @PostMapping("/stock/{item}/take")
    long take(@PathVariable String item) {
        return proposeOnce(stock, new Stock.Take(item, 1)).count();
    }

    @GetMapping("/orders/{item}")
    long orders(@PathVariable String item) {
        return orders.read(new Orders.Count(item)).join();
    }

    @PostMapping("/orders/{item}/add")
    long order(@PathVariable String item) {
        return proposeOnce(orders, new Orders.Place(item));
    }

    private static <C, R> R proposeOnce(TypedClient<C, ?, R> group, C command) {
        try (var session = group.renewingSession()) {
            return session.propose(command).join();
        }
    }
}
