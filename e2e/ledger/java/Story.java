import com.azure.core.credential.AccessToken;
import com.azure.core.exception.HttpResponseException;
import com.azure.core.http.HttpClient;
import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.netty.NettyAsyncHttpClientBuilder;
import com.azure.core.http.rest.RequestOptions;
import com.azure.core.http.rest.Response;
import com.azure.core.util.BinaryData;
import com.azure.security.confidentialledger.ConfidentialLedgerClient;
import com.azure.security.confidentialledger.ConfidentialLedgerClientBuilder;
import com.azure.security.confidentialledger.certificate.ConfidentialLedgerCertificateClientBuilder;
import com.fasterxml.jackson.databind.JsonNode;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;

/** All operations of the SDK for Java. See ../doc.go. */
record Story(ConfidentialLedgerClient ledger) {
    static final String TEXT = "Grüße 🌍 <&> \"quoted\" \\ \n\0\u2028";

    public static void main(String[] args) throws Exception {
        if (args[0].equals("stall")) {
            Story admin = connect(args[2], new File("admin.token"));
            equal(refused(424, () -> admin.post("once", args[3])), "TransactionOutcomeUnknown");
            return;
        }
        fetchCertificate(args[1]);
        for (String url : List.of(args).subList(2, args.length)) {
            for (String kind : List.of("pem", "token")) {
                System.out.println(url + " " + kind);
                Story admin = connect(url, new File("admin." + kind));
                admin.entries();
                admin.lists();
                admin.errors();
                admin.service();
                admin.users(connect(url, new File("guest." + kind)), Files.readString(Path.of("guest." + kind + ".id")));
            }
        }
    }

    static HttpClient http(SslContext tls) {
        var netty = reactor.netty.http.client.HttpClient.create().secure(spec -> spec.sslContext(tls));
        return new NettyAsyncHttpClientBuilder(netty).build();
    }

    static void fetchCertificate(String server) throws IOException {
        JsonNode identity = new ConfidentialLedgerCertificateClientBuilder().certificateEndpoint(server)
            .httpClient(http(SslContextBuilder.forClient().trustManager(new File("ca.pem")).build()))
            .buildClient().getLedgerIdentityWithResponse("audit", null).getValue().toObject(JsonNode.class);
        Files.writeString(Path.of("service_cert.pem"), identity.get("ledgerTlsCertificate").asText());
    }

    static Story connect(String url, File file) throws IOException {
        if (file.getName().endsWith(".token")) {
            var token = new AccessToken(Files.readString(file.toPath()), OffsetDateTime.now().plusHours(1));
            return new Story(new ConfidentialLedgerClientBuilder().ledgerEndpoint(url).credential(request -> Mono.just(token))
                .httpClient(http(SslContextBuilder.forClient().trustManager(new File("service_cert.pem")).build())).buildClient());
        }
        var tls = SslContextBuilder.forClient().trustManager(new File("service_cert.pem")).keyManager(file, file).build();
        var ledger = new ConfidentialLedgerClientBuilder().ledgerEndpoint(url).httpClient(http(tls)).buildClient();
        return new Story(ledger);
    }

    void entries() throws InterruptedException {
        var written = ledger.createLedgerEntryWithResponse(BinaryData.fromObject(Map.of("contents", "Hello")), null);
        equal(json(written).get("collectionId").asText(), "subledger:0");
        committed(written);
        equal(json(ledger.getCurrentLedgerEntryWithResponse(null)).get("contents").asText(), "Hello");

        String name = newName();
        String id = committed(post(TEXT, name));
        committed(post("second", name));
        equal(current(name), "second");
        JsonNode found = until("Ready", () -> ledger.getLedgerEntryWithResponse(id, in(name)));
        equal(found.at("/entry/contents").asText(), TEXT);
        equal(found.at("/entry/collectionId").asText(), name);
        JsonNode proof = until("Ready", () -> ledger.getReceiptWithResponse(id, null));
        equal(proof.at("/receipt/leafComponents/commitEvidence").asText().split(":")[1], id);
        equal(proof.at("/applicationClaims/0/ledgerEntry/contents").asText(), TEXT);
    }

    void lists() throws InterruptedException, IOException {
        String name = newName();
        List<String> ids = new ArrayList<>();
        for (int i = 0; i < 104; i++) {
            ids.add(transaction(post("entry " + i, name)));
        }
        committed(post("elsewhere", "other"));
        equal(ledger.listLedgerEntries(in(name)).streamByPage().filter(page -> !page.getValue().isEmpty()).count() > 1, true);
        equal(each(ledger.listLedgerEntries(in(name)), "transactionId"), ids);
        var range = in(name).addQueryParam("fromTransactionId", ids.get(1)).addQueryParam("toTransactionId", ids.get(102));
        equal(each(ledger.listLedgerEntries(range), "transactionId"), ids.subList(1, 103));

        List<String> names = each(ledger.listCollections(null), "collectionId");
        equal(Set.copyOf(names).size(), names.size());
        equal(names.contains(name) && names.containsAll(Files.readAllLines(Path.of("collections.txt"))), true);
    }

    void errors() {
        String name = newName();
        equal(refused(400, () -> post("x".repeat((1 << 20) + 1), name)), "EntrySizeCapacityExceeded");
        var hooked = BinaryData.fromObject(Map.of("contents", "x", "preHooks", List.of(Map.of("functionId", "f"))));
        equal(refused(400, () -> ledger.createLedgerEntryWithResponse(hooked, in(name))), "UserDefinedCodeNotSupported");
        refused(404, () -> current(name));
        refused(400, () -> ledger.getTransactionStatusWithResponse("seven", null));
        equal(refused(404, () -> ledger.getTransactionStatusWithResponse("1.1", null)), "InvalidTransactionId");
    }

    void service() throws Exception {
        JsonNode constitution = json(ledger.getConstitutionWithResponse(null));
        byte[] script = constitution.get("script").asText().getBytes(StandardCharsets.UTF_8);
        equal(constitution.get("digest").asText(), HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(script)));
        equal(each(ledger.listConsortiumMembers(null), "certificate").get(0).contains("BEGIN CERTIFICATE"), true);
        JsonNode nodes = json(ledger.getEnclaveQuotesWithResponse(null));
        String node = nodes.get("currentNodeId").asText();
        equal(nodes.get("enclaveQuotes").size(), 3);
        equal(nodes.get("enclaveQuotes").get(node).get("nodeId").asText(), node);
    }

    void users(Story guest, String user) throws InterruptedException {
        String name = newName();
        assign(user, "Contributor");
        guest.post("by the guest", name);
        assign(user, "Reader");
        refused(403, () -> guest.post("by a reader", name));
        equal(guest.current(name), "by the guest");
        committed(ledger.deleteUserWithResponse(user, null));
        refused(404, () -> ledger.getUserWithResponse(user, null));
        refused(401, () -> guest.current(name));
    }

    void assign(String user, String role) throws InterruptedException {
        committed(ledger.createOrUpdateUserWithResponse(user, BinaryData.fromObject(Map.of("assignedRole", role)), null));
        equal(ledger.getUserWithResponse(user, null).getValue().toObject(Map.class), Map.of("userId", user, "assignedRole", role));
    }

    Response<BinaryData> post(String contents, String collection) {
        return ledger.createLedgerEntryWithResponse(BinaryData.fromObject(Map.of("contents", contents)), in(collection));
    }

    String current(String collection) {
        return json(ledger.getCurrentLedgerEntryWithResponse(in(collection))).get("contents").asText();
    }

    /** Returns the ID of a write when this node has committed it. */
    String committed(Response<?> write) throws InterruptedException {
        String id = transaction(write);
        equal(until("Committed", () -> ledger.getTransactionStatusWithResponse(id, null)).get("transactionId").asText(), id);
        return id;
    }

    /** This SDK has no poller. */
    static JsonNode until(String state, Supplier<Response<BinaryData>> ask) throws InterruptedException {
        while (true) {
            JsonNode body = json(ask.get());
            if (body.get("state").asText().equals(state)) {
                return body;
            }
            Thread.sleep(20);
        }
    }

    /** Returns the error code of a call that must fail. */
    static String refused(int status, Runnable call) {
        try {
            call.run();
        } catch (HttpResponseException e) {
            if (e.getResponse().getStatusCode() != status) {
                throw e;
            }
            return BinaryData.fromObject(e.getValue()).toObject(JsonNode.class).get("error").get("code").asText();
        }
        throw new AssertionError("succeeded, want status " + status);
    }

    /** Returns a name with all that could break a link to the next page. */
    static String newName() {
        return UUID.randomUUID() + "/a:b &tag=c+d#e%41{f}?é;";
    }

    static RequestOptions in(String collection) {
        return new RequestOptions().addQueryParam("collectionId", collection);
    }

    static String transaction(Response<?> response) {
        return response.getHeaders().getValue(HttpHeaderName.fromString("x-ms-ccf-transaction-id"));
    }

    static JsonNode json(Response<BinaryData> response) {
        return response.getValue().toObject(JsonNode.class);
    }

    static List<String> each(Iterable<BinaryData> items, String field) {
        List<String> values = new ArrayList<>();
        items.forEach(item -> values.add(item.toObject(JsonNode.class).get(field).asText()));
        return values;
    }

    static void equal(Object got, Object want) {
        if (!want.equals(got)) {
            throw new AssertionError("got " + got + ", want " + want);
        }
    }
}
