package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import jakarta.persistence.AttributeConverter;
import jakarta.persistence.CascadeType;
import jakarta.persistence.Convert;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Embedded;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;
import jakarta.persistence.IdClass;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import jakarta.persistence.OneToOne;
import jakarta.persistence.OrderBy;
import jakarta.persistence.OrderColumn;
import jakarta.persistence.PostLoad;
import jakarta.persistence.Transient;
import jakarta.persistence.Version;
import java.io.Serializable;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.hibernate.Session;
import org.hibernate.annotations.Immutable;
import org.hibernate.annotations.SQLRestriction;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * A locked method sees current rows through entities from before the lock, and no change is
 * dropped.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
class StaleEntitiesTest {
    private final String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
    private final JdbcTemplate rival = new JdbcTemplate(new DriverManagerDataSource(url));
    private final AnnotationConfigApplicationContext context =
            new AnnotationConfigApplicationContext();
    private RaftCluster cluster;
    private EntityManagerFactory factory;
    private EntityManager entities;
    private TransactionTemplate transaction;
    private Shop shop;

    @Entity(name = "Item")
    static class Item {
        @Id String name;
        int quantity = 100;
        Instant created = Instant.ofEpochSecond(1, 123_456_789); // more digits than the column has
        @Embedded Place place = new Place();

        @ElementCollection
        @OrderColumn(name = "pos")
        List<String> notes = new ArrayList<>(List.of("a", "b"));

        @OneToMany(cascade = CascadeType.ALL)
        @JoinColumn(name = "parent")
        Set<Item> parts = new HashSet<>();
    }

    /** Mappings for which Hibernate's states cannot simply be compared. */
    @Entity(name = "Invoice")
    @IdClass(Invoice.Key.class)
    static class Invoice {
        record Key(String shop, int serial) implements Serializable {}

        @Id String shop = "shop";
        @Id int serial = 1;
        @Version int version;
        int total;

        @Convert(converter = TextConverter.class)
        StringBuilder remark = new StringBuilder("has no equals");

        @Transient int gross;

        @PostLoad
        void derive() {
            gross = 2 * total;
        }
    }

    @Entity(name = "Team")
    static class Team {
        @Id String name = "team";
        @Embedded Badge badge = new Badge();

        @OneToMany(mappedBy = "team")
        @OrderBy("score")
        List<Player> ranking = new ArrayList<>();

        @OneToMany(mappedBy = "team")
        Set<Player> players = new HashSet<>();

        @OneToOne(mappedBy = "captainOf")
        Player captain;

        @ElementCollection List<Badge> badges = new ArrayList<>();
    }

    @Entity(name = "Player")
    @SQLRestriction("retired = false")
    static class Player {
        @Id int id;
        String nickname;
        int score;
        boolean retired;

        @ManyToOne(cascade = CascadeType.PERSIST)
        Team team;

        @OneToOne Team captainOf;

        @Override
        public boolean equals(Object other) {
            return other instanceof Player player && nickname.equals(player.nickname);
        }

        @Override
        public int hashCode() {
            return nickname.hashCode();
        }
    }

    @Embeddable
    static class Badge {
        String title;
        Instant awarded;
    }

    public static class TextConverter implements AttributeConverter<StringBuilder, String> {
        @Override
        public String convertToDatabaseColumn(StringBuilder text) {
            return text.toString();
        }

        @Override
        public StringBuilder convertToEntityAttribute(String text) {
            return new StringBuilder(text);
        }
    }

    @Embeddable
    static class Place {
        int shelf = 1;
        @ElementCollection Map<String, Integer> bins = new HashMap<>(Map.of("top", 1));
    }

    @Entity(name = "Crate")
    static class Crate {
        @Id int id;

        @ElementCollection
        @Convert(converter = CodeConverter.class)
        Set<Code> codes = new HashSet<>();

        @ElementCollection List<Line> lines = new ArrayList<>();

        @ElementCollection
        @Convert(converter = TextConverter.class)
        List<StringBuilder> remarks = new ArrayList<>();

        @OneToMany(mappedBy = "crate", cascade = CascadeType.PERSIST)
        List<Parcel> parcels = new ArrayList<>();
    }

    @Entity(name = "Parcel")
    static class Parcel {
        @Id @GeneratedValue Long id;
        @ManyToOne Crate crate;
    }

    @Embeddable
    static class Line {
        @Convert(converter = CodeConverter.class)
        Code code;
    }

    /** Counts its comparisons. */
    @Immutable
    record Code(int number) {
        static final AtomicInteger COMPARISONS = new AtomicInteger();

        @Override
        public boolean equals(Object other) {
            COMPARISONS.incrementAndGet();
            return other instanceof Code code && number == code.number;
        }

        @Override
        public int hashCode() {
            return number * 0x9E3779B1;
        }
    }

    public static class CodeConverter implements AttributeConverter<Code, Integer> {
        @Override
        public Integer convertToDatabaseColumn(Code code) {
            return code.number();
        }

        @Override
        public Code convertToEntityAttribute(Integer number) {
            return new Code(number);
        }
    }

    @EnableTransactionManagement
    static class Shop {
        @WithLock(key = "#p0")
        @Transactional
        public <T> T locked(String key, Supplier<T> work) {
            return work.get();
        }

        @WithLock(key = "'plain'")
        public <T> T withoutTransaction(Supplier<T> work) {
            return work.get();
        }
    }

    @BeforeAll
    void start() {
        var unit = new LocalContainerEntityManagerFactoryBean();
        unit.setDataSource(new DriverManagerDataSource(url));
        unit.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        unit.setManagedTypes(
                PersistenceManagedTypes.of(
                        Item.class.getName(),
                        Place.class.getName(),
                        Invoice.class.getName(),
                        Team.class.getName(),
                        Player.class.getName(),
                        Badge.class.getName(),
                        Crate.class.getName(),
                        Parcel.class.getName(),
                        Line.class.getName()));
        unit.setJpaPropertyMap(Map.of("hibernate.hbm2ddl.auto", "create-only"));
        unit.afterPropertiesSet();
        factory = unit.getObject();
        entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
        cluster = RaftCluster.real(1);
        context.registerBean(Coordination.class, () -> Coordination.open(cluster.host("n1")));
        context.registerBean(JpaTransactionManager.class, () -> new JpaTransactionManager(factory));
        context.register(WithLockAutoConfiguration.class, Shop.class);
        context.refresh();
        shop = context.getBean(Shop.class);
        transaction = new TransactionTemplate(context.getBean(JpaTransactionManager.class));
    }

    @AfterAll
    void stop() {
        context.close();
        cluster.close();
        factory.close();
        rival.execute("SHUTDOWN");
    }

    /**
     * Each test is a request with an open persistence context. A basket has an apple and a pear.
     */
    @BeforeEach
    void openInView() {
        rival.execute(
                "DELETE FROM Item_notes; DELETE FROM Item_bins; UPDATE Item SET parent = NULL;"
                        + " DELETE FROM Item; DELETE FROM Player; DELETE FROM Team_badges;"
                        + " DELETE FROM Team; DELETE FROM Invoice; DELETE FROM Crate_codes;"
                        + " DELETE FROM Crate_lines; DELETE FROM Crate_remarks; DELETE FROM Parcel;"
                        + " DELETE FROM Crate");
        Item basket = newItem("basket");
        basket.parts.addAll(List.of(newItem("apple"), newItem("pear")));
        transaction.executeWithoutResult(status -> entities.persist(basket));
        TransactionSynchronizationManager.bindResource(
                factory, new EntityManagerHolder(factory.createEntityManager()));
    }

    @AfterEach
    void endRequest() {
        ((EntityManagerHolder) TransactionSynchronizationManager.unbindResource(factory))
                .getEntityManager()
                .close();
    }

    private static Item newItem(String name) {
        Item item = new Item();
        item.name = name;
        return item;
    }

    private Item find(String name) {
        return entities.find(Item.class, name);
    }

    private int sell(String name) {
        return shop.locked(name, () -> --find(name).quantity);
    }

    private void sellElsewhere(String name) {
        rival.update("UPDATE Item SET quantity = quantity - 1 WHERE name = ?", name);
    }

    private int stored(String name) {
        return rival.queryForObject(
                "SELECT quantity FROM Item WHERE name = ?", Integer.class, name);
    }

    private void request(boolean inTransaction, Runnable work) {
        if (inTransaction) {
            transaction.executeWithoutResult(status -> work.run());
        } else {
            work.run();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void unchangedEntityIsRefreshed(boolean inTransaction) {
        request(
                inTransaction,
                () -> {
                    Item apple = find("apple");
                    sellElsewhere("apple");
                    assertThat(sell("apple")).isEqualTo(98);
                    assertThat(apple).isSameAs(find("apple"));
                });
        assertThat(stored("apple")).isEqualTo(98);
    }

    @Test
    void readOnlyEntityIsRefreshedWithoutATransaction() {
        entities.unwrap(Session.class).setReadOnly(find("apple"), true);
        sellElsewhere("apple");
        assertThat(shop.withoutTransaction(() -> find("apple").quantity)).isEqualTo(99);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE Item SET shelf = 2",
                "UPDATE Item_bins SET bins = 2",
                "UPDATE Item_notes SET notes = CASE notes WHEN 'a' THEN 'b' ELSE 'a' END",
                "UPDATE Item SET parent = NULL WHERE name = 'pear'"
            })
    void embeddedValuesAndCollectionsAreRefreshed(String change) {
        String before = describe(find("basket"));
        rival.update(change);
        String seen = shop.locked("basket", () -> describe(find("basket")));
        entities.clear();
        assertThat(seen).isEqualTo(describe(find("basket"))).isNotEqualTo(before);
    }

    private static String describe(Item item) {
        return item.place.shelf + " " + item.place.bins + item.notes + item.parts.size();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void changesToCurrentEntitiesSurviveTheRefreshOfTheirParent(boolean inTransaction) {
        request(
                inTransaction,
                () -> {
                    assertThat(find("basket").parts).hasSize(2);
                    find("apple").quantity = 7;
                    find("apple").notes.add("c");
                    sellElsewhere("basket");
                    assertThat(sell("basket")).isEqualTo(98);
                });
        assertThat(stored("apple")).isEqualTo(7);
        assertThat(rival.queryForList("SELECT notes FROM Item_notes", String.class)).contains("c");
    }

    @Test
    void oneTransactionSellsSeveralItemsAndAddsOne() {
        request(
                true,
                () -> {
                    assertThat(find("basket").parts).hasSize(2);
                    Item flushed = newItem("flushed");
                    entities.persist(flushed);
                    entities.flush();
                    flushed.quantity = 5;
                    entities.persist(newItem("new"));
                    sell("apple");
                    sellElsewhere("pear");
                    sell("pear");
                    sell("apple");
                });
        assertThat(List.of("apple", "pear", "flushed", "new"))
                .map(this::stored)
                .containsExactly(98, 98, 5, 100);
    }

    @ParameterizedTest
    @ValueSource(strings = {"field", "embedded", "collection", "replaced collection"})
    void changeOnBothSidesIsRefused(String changed) {
        Item apple = find("apple");
        Map<String, Consumer<Item>> changes =
                Map.of(
                        "field", item -> item.quantity = 7,
                        "embedded", item -> item.place.bins.put("top", 7),
                        "collection", item -> item.notes.add("c"),
                        "replaced collection", item -> item.notes = new ArrayList<>());
        assertThat(describe(apple)).isNotEmpty();
        changes.get(changed).accept(apple);
        sellElsewhere("apple");
        rival.execute("UPDATE Item_bins SET bins = 2; UPDATE Item_notes SET notes = 'z'");

        assertThatThrownBy(() -> sell("apple"))
                .isInstanceOf(OptimisticLockingFailureException.class)
                .hasMessageContaining("ID apple");
        assertThat(stored("apple")).isEqualTo(99);
    }

    @Test
    void collectionAndEmbeddableThatTheCallerHoldsStayInUse() {
        List<String> notes = find("apple").notes;
        Place place = find("apple").place;
        assertThat(notes).hasSize(2);
        rival.execute(
                "UPDATE Item SET quantity = 50, shelf = 2; UPDATE Item_notes SET notes = 'z' WHERE"
                        + " pos = 0");

        shop.locked("apple", () -> notes.add("shelf " + place.shelf++));

        assertThat(
                        rival.queryForList(
                                "SELECT notes FROM Item_notes WHERE Item_name = 'apple' ORDER BY"
                                        + " pos",
                                String.class))
                .containsExactly("z", "b", "shelf 2");
        assertThat(
                        rival.queryForObject(
                                "SELECT shelf FROM Item WHERE name = 'apple'", Integer.class))
                .isEqualTo(3);
        assertThat(stored("apple")).isEqualTo(50);
    }

    @Test
    void changesToDifferentPropertiesAreBothKept() {
        find("apple").place.shelf = 9;
        sellElsewhere("apple");

        assertThat(sell("apple")).isEqualTo(98);
        assertThat(
                        rival.queryForObject(
                                "SELECT shelf FROM Item WHERE name = 'apple'", Integer.class))
                .isEqualTo(9);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void versionRefusesAValueFromBeforeTheLock(boolean inTransaction) {
        Invoice invoice = outdatedInvoice();
        int raised = invoice.total + 10;

        assertThatThrownBy(
                        () ->
                                request(
                                        inTransaction,
                                        () -> shop.locked("invoice", () -> invoice.total = raised)))
                .isInstanceOf(OptimisticLockingFailureException.class);
        assertThat(storedTotal()).isEqualTo(5);
    }

    @Test
    void versionedEntityIsRefreshedUnlessItHasUnsavedChanges() {
        Invoice invoice = outdatedInvoice();

        assertThat(shop.<Integer>locked("invoice", () -> invoice.gross + invoice.total))
                .isEqualTo(15);

        invoice.remark.append("b");
        assertThatThrownBy(() -> sell("apple")).hasMessageContaining("did not run");
    }

    /** Returns an invoice that was loaded with a total of 1, which is now 5. */
    private Invoice outdatedInvoice() {
        rival.update(
                "INSERT INTO Invoice (shop, serial, version, total, remark) VALUES ('shop', 1, 0,"
                        + " 1, 'a')");
        Invoice invoice = entities.find(Invoice.class, new Invoice.Key("shop", 1));
        rival.update("UPDATE Invoice SET version = 1, total = 5");
        return invoice;
    }

    private int storedTotal() {
        return rival.queryForObject("SELECT total FROM Invoice", Integer.class);
    }

    @Test
    void versionStillRefusesTheCallersWriteAfterAnUnrelatedLockedCall() {
        Invoice invoice = outdatedInvoice();
        int raised = invoice.total + 10;

        assertThatThrownBy(
                        () ->
                                transaction.executeWithoutResult(
                                        _ -> {
                                            sell("apple");
                                            invoice.total = raised;
                                        }))
                .isInstanceOf(OptimisticLockingFailureException.class);
        assertThat(storedTotal()).isEqualTo(5);
    }

    @Test
    void entityThatTheMethodHasRefreshedCanBeWritten() {
        Invoice invoice = outdatedInvoice();

        shop.locked(
                "invoice",
                () -> {
                    entities.refresh(invoice);
                    return invoice;
                });
        shop.withoutTransaction(() -> transaction.execute(_ -> invoice.total++));
        shop.locked("invoice", () -> invoice.total++);
        transaction.executeWithoutResult(_ -> invoice.total++);

        assertThat(storedTotal()).isEqualTo(8);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void outdatedVersionFailsNoCallThatLeavesItsEntityUnchanged(boolean inTransaction) {
        Invoice invoice = outdatedInvoice();

        request(inTransaction, () -> List.of("apple", "pear").forEach(this::sell));

        assertThat(List.of(stored("apple"), stored("pear"), invoice.total))
                .containsExactly(99, 99, 5);
    }

    @Test
    void deletedRowIsRefused() {
        assertThat(find("pear")).isNotNull();
        rival.execute(
                "DELETE FROM Item_notes; DELETE FROM Item_bins; DELETE FROM Item WHERE name ="
                        + " 'pear'");
        assertThatThrownBy(() -> sell("pear")).hasMessageContaining("has been deleted");
    }

    /** Returns a team with the players 1 to 3, as a request loads it. */
    private Team team() {
        rival.execute(
                "INSERT INTO Team (name) VALUES ('team'); INSERT INTO Player (id, nickname, score,"
                        + " retired, team_name) SELECT x, 'p' || x, x, false, 'team' FROM"
                        + " SYSTEM_RANGE(1, 3); INSERT INTO Team_badges (Team_name, title) VALUES"
                        + " ('team', 'cup')");
        return entities.find(Team.class, "team");
    }

    @Test
    void emptyEmbeddableStays() {
        Team team = new Team();
        transaction.executeWithoutResult(status -> entities.persist(team));

        assertThat(shop.<Badge>locked("team", () -> team.badge)).isNotNull();
    }

    @Test
    void associationThatTheOtherSideHasSavedIsNoConflict() {
        Team team = team();
        request(
                true,
                () -> {
                    team.captain = entities.find(Player.class, 1);
                    team.captain.captainOf = team;
                    entities.flush();
                    assertThat(shop.<Integer>locked("team", () -> team.captain.id)).isEqualTo(1);
                });
    }

    @Test
    void loopOverACollectionVisitsEveryElement() {
        for (Player player : team().ranking) {
            shop.locked("player", () -> player.team = null);
        }
        assertThat(rival.queryForList("SELECT id FROM Player WHERE team_name IS NULL")).hasSize(3);
    }

    @Test
    void orderedListFollowsTheDatabase() {
        Team team = team();
        assertThat(team.ranking.get(0).id).isEqualTo(1);
        rival.update("UPDATE Player SET score = 9 WHERE id = 1");

        assertThat(shop.<Integer>locked("team", () -> team.ranking.get(0).id)).isEqualTo(2);
    }

    @Test
    void setFindsAnElementWhoseKeyHasChanged() {
        Team team = team();
        Player player = team.players.iterator().next();
        rival.update("UPDATE Player SET nickname = 'new ' || nickname");

        assertThat(shop.<Boolean>locked("team", () -> team.players.contains(player))).isTrue();
    }

    @Test
    void heldElementStaysInItsRefreshedCollection() {
        Badge cup = team().badges.get(0);
        rival.update("INSERT INTO Team_badges (Team_name, title) VALUES ('team', 'medal')");

        shop.locked("team", () -> cup.title = "league");

        assertThat(rival.queryForList("SELECT title FROM Team_badges", String.class))
                .containsExactlyInAnyOrder("league", "medal");
    }

    /** Returns a crate with the codes 1 to 1,000 and a line for each. */
    private Crate crate() {
        rival.execute(
                "INSERT INTO Crate (id) VALUES (1); INSERT INTO Crate_codes (Crate_id, codes)"
                        + " SELECT 1, x FROM SYSTEM_RANGE(1, 1000); INSERT INTO Crate_lines"
                        + " (Crate_id, code) SELECT Crate_id, codes FROM Crate_codes; INSERT INTO"
                        + " Crate_remarks (Crate_id, remarks) VALUES (1, 'a'), (1, 'b')");
        return entities.find(Crate.class, 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"codes", "lines"})
    void comparisonOfValuesIsLinear(String collection) {
        Crate crate = crate();
        assertThat(collection.equals("codes") ? crate.codes : crate.lines).hasSize(1000);
        rival.execute("UPDATE Crate_codes SET codes = -codes; UPDATE Crate_lines SET code = -code");
        Code.COMPARISONS.set(0);

        int comparisons = shop.withoutTransaction(Code.COMPARISONS::get);

        assertThat(comparisons).isLessThan(10_000);
        assertThat(crate.codes).contains(new Code(-1)).doesNotContain(new Code(1));
        assertThat(crate.lines).hasSize(1000).allMatch(line -> line.code.number() < 0);
    }

    @Test
    void addedElementIsNoConflictIfTheOthersLackEquals() {
        crate().remarks.add(new StringBuilder("c"));

        sell("apple");

        assertThat(rival.queryForList("SELECT remarks FROM Crate_remarks", String.class))
                .containsExactlyInAnyOrder("a", "b", "c");
    }

    private static void addParcel(Crate crate) {
        Parcel parcel = new Parcel();
        parcel.crate = crate;
        crate.parcels.add(parcel);
    }

    @Test
    void elementInsertedIntoARefreshedListIsSaved() {
        Crate crate = crate();
        assertThat(crate.parcels).isEmpty();
        rival.update("INSERT INTO Parcel (id, crate_id) VALUES (-1, 1)");
        Parcel first = new Parcel();
        first.crate = crate;

        shop.locked(
                "crate",
                () -> {
                    crate.parcels.add(0, first);
                    return first;
                });

        assertThat(rival.queryForList("SELECT id FROM Parcel")).hasSize(2);
    }

    @Test
    void elementWithoutAnIdIsRefusedBesideAnothersElement() {
        Crate crate = crate();
        assertThat(crate.parcels).isEmpty();
        addParcel(crate);
        rival.update("INSERT INTO Parcel (id, crate_id) VALUES (-1, 1)");

        assertThatThrownBy(() -> sell("apple"))
                .isInstanceOf(OptimisticLockingFailureException.class);
    }

    @Test
    void elementWithoutAnIdIsKeptBesideASavedOneOfTheSameRequest() {
        Crate crate = crate();
        assertThat(crate.parcels).isEmpty();
        Parcel saved = new Parcel();
        saved.crate = crate;
        transaction.executeWithoutResult(status -> entities.persist(saved));
        crate.parcels.add(saved);
        addParcel(crate);

        sell("apple");

        assertThat(rival.queryForList("SELECT id FROM Parcel")).hasSize(2);
    }

    @Test
    void roundedElementOfThisTransactionIsKept() {
        Team team = new Team();
        Badge cup = new Badge();
        cup.awarded = Instant.ofEpochSecond(1, 123_456_789);
        team.badges.add(cup);
        request(
                true,
                () -> {
                    entities.persist(team);
                    entities.flush();
                    shop.locked("team", () -> cup.title = "cup");
                });

        assertThat(rival.queryForList("SELECT title FROM Team_badges", String.class))
                .containsExactly("cup");
    }

    @Test
    void rowThatTheRequestHasHiddenCanBeRestored() {
        Player player = team().ranking.get(0);
        request(true, () -> player.retired = true);

        shop.locked("player", () -> player.retired = false);

        assertThat(rival.queryForList("SELECT id FROM Player WHERE retired")).isEmpty();
    }

    @Test
    void rowThatAnotherHasHiddenIsRefused() {
        assertThat(team().ranking).hasSize(3);
        rival.update("UPDATE Player SET retired = true WHERE id = 1");

        assertThatThrownBy(() -> sell("apple")).hasMessageContaining("has been deleted");
    }

    @Test
    void deletedRowIsDetachedIfThatDetachesNoOther() {
        Player player = team().ranking.get(0);
        rival.update("DELETE FROM Player WHERE id = 1");

        assertThat(shop.<Boolean>locked("player", () -> entities.contains(player))).isFalse();
    }
}
