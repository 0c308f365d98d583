package shop;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.TypedClient;
import dev.lockstep.raft.spring.RaftGroups;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.web.context.WebServerPortFileWriter;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** The first release, which has one group and one command. */
@SpringBootApplication(proxyBeanMethods = false)
@RestController
final class Shop {
    private final RaftHost host;
    private final TypedClient<Stock.Change, Stock.Count, Stock.Level> stock;

    Shop(RaftHost host, RaftGroups groups) {
        this.host = host;
        stock = groups.get("stock").typed(Stock.CODECS);
    }

    public static void main(String[] args) {
        new SpringApplicationBuilder(Shop.class).listeners(new WebServerPortFileWriter()).run(args);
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

    @PostMapping("/snapshot")
    void snapshot() {
        host.group("stock").snapshot().join();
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

    private static <C, R> R proposeOnce(TypedClient<C, ?, R> group, C command) {
        try (var session = group.renewingSession()) {
            return session.propose(command).join();
        }
    }
}
