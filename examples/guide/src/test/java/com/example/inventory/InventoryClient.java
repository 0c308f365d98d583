package com.example.inventory;

import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import dev.lockstep.raft.harness.workload.Client;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;

record InventoryClient(InetSocketAddress node, Duration timeout) implements Client {
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    @Override
    public Response invoke(Request request) throws IOException {
        String path = "/" + request.key();
        return request.isRead()
                ? send("GET", path, "")
                : send("POST", path, request.arguments().get(0));
    }

    Response send(String method, String path, String body) throws IOException {
        URI uri = URI.create("http://" + node.getHostString() + ":" + node.getPort() + path);
        var content = HttpRequest.BodyPublishers.ofString(body);
        var request = HttpRequest.newBuilder(uri).method(method, content).timeout(timeout).build();
        try {
            var response = HTTP.send(request, HttpResponse.BodyHandlers.ofString());
            return switch (response.statusCode()) {
                case 200 -> Response.ok(response.body().strip());
                case 400, 503 -> Response.failed(response.body());
                default -> Response.unknown(response.body());
            };
        } catch (ConnectException e) {
            return Response.failed("not sent: " + e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }
}
