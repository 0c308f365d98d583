package shop;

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
    private final TypedClient<Stock.Change, Stock.Count, Long> stock;

    Shop(RaftGroups groups) {
        stock = groups.get("stock").typed(Stock.CODECS);
    }

    public static void main(String[] args) {
        new SpringApplicationBuilder(Shop.class).listeners(new WebServerPortFileWriter()).run(args);
    }

    @GetMapping("/stock/{item}")
    long count(@PathVariable String item) {
        return stock.read(new Stock.Count(item)).join();
    }

    @PostMapping("/stock/{item}/add")
    long add(@PathVariable String item) {
        return proposeOnce(stock, new Stock.Add(item, 1));
    }

    private static <C> long proposeOnce(TypedClient<C, ?, Long> group, C command) {
        try (var session = group.openSession().join()) {
            return session.propose(command).join();
        }
    }
}
