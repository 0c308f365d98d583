package dev.lockstep.examples.bank;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;

/** An external service that decides once for each idempotency key, and then repeats its answer. */
interface PayoutService {
    /**
     * Requests a payout.
     *
     * @return true if it was paid, or false if it was refused and will never be paid
     * @throws IOException if the outcome is unknown
     */
    boolean pay(Payment payout) throws IOException, InterruptedException;

    static PayoutService at(URI uri) {
        HttpClient http = HttpClient.newHttpClient();
        return payout -> {
            HttpRequest request =
                    HttpRequest.newBuilder(uri)
                            .timeout(Duration.ofSeconds(5))
                            .header("Idempotency-Key", payout.key())
                            .POST(BodyPublishers.ofString(Json.GSON.toJson(payout)))
                            .build();
            // A stream is returned with the headers, so a stalled body cannot outlast the timeout.
            HttpResponse<InputStream> response = http.send(request, BodyHandlers.ofInputStream());
            response.body().close();
            return switch (response.statusCode()) {
                case 200 -> true;
                case 422 -> false;
                default -> throw new IOException(uri + " returned " + response.statusCode());
            };
        };
    }
}
