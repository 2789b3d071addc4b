package io.hereabouts.console.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.benmanes.caffeine.cache.AsyncCache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import io.hereabouts.runtime.http.AnswerBudget;
import io.hereabouts.runtime.http.HttpStatusException;
import io.javalin.http.Context;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the answers to the successful writes that have the header {@code Idempotency-Key}. If an answer is lost,
 * the client sends the request again with the same key, and gets that answer instead of a second write or a conflict
 * with its own first write. A failed request is forgotten, so its retry is executed. Thread-safe.
 */
final class IdempotencyKeys {

    private static final String HEADER = "Idempotency-Key";
    private static final int MAX_KEY_LENGTH = 128;
    private static final Duration LIFETIME = Duration.ofHours(1);
    private static final int MAX_BYTES = 8 << 20;
    private static final int BYTES_PER_ENTRY = 600;

    private record Key(String owner, String value) {}

    /** @param json empty for an answer with the status 204 */
    @SuppressWarnings("ArrayRecordComponent")
    private record Answer(HashCode request, @Nullable String etag, byte[] json) {

        void sendTo(Request retry) throws IOException {
            if (etag != null) {
                retry.http().header("ETag", etag);
            }
            if (json.length > 0) {
                retry.http()
                        .status(200)
                        .contentType("application/json")
                        .outputStream()
                        .write(json);
            }
        }
    }

    private final AsyncCache<Key, Answer> answers = Caffeine.newBuilder()
            .expireAfterWrite(LIFETIME)
            .maximumWeight(MAX_BYTES)
            .<Key, Answer>weigher((_, answer) -> BYTES_PER_ENTRY + answer.json().length)
            .buildAsync();

    /** Answers a request. If a request with the same key is still running, waits for the answer to that request. */
    @Nullable
    Object answer(Request request, Routes.Endpoint write) throws Exception {
        String value = request.http().header(HEADER);
        if (value == null) {
            return write.answer(request);
        }
        if (value.isEmpty() || value.length() > MAX_KEY_LENGTH) {
            throw new HttpStatusException(400, HEADER + ": expected 1 to " + MAX_KEY_LENGTH + " characters");
        }
        Key key = new Key(request.caller().owner(), value);
        HashCode fingerprint = fingerprint(request);
        Answer answer = null;
        while (answer == null) {
            CompletableFuture<Answer> own = new CompletableFuture<>();
            CompletableFuture<Answer> earlier = answers.asMap().putIfAbsent(key, own);
            answer = earlier == null ? execute(request, write, fingerprint, own) : earlier.get();
        }
        if (!answer.request().equals(fingerprint)) {
            throw new HttpStatusException(422, HEADER + ": was used for another request; give each write a new key");
        }
        answer.sendTo(request);
        return null;
    }

    private static Answer execute(
            Request request, Routes.Endpoint write, HashCode fingerprint, CompletableFuture<Answer> remembered)
            throws Exception {
        try {
            Object result = write.answer(request);
            byte[] json = result == null ? new byte[0] : AnswerBudget.write(Request.JSON, result);
            Answer answer = new Answer(fingerprint, request.http().res().getHeader("ETag"), json);
            remembered.complete(answer);
            return answer;
        } finally {
            // The cache removes a future whose value is null.
            remembered.complete(null);
        }
    }

    private static HashCode fingerprint(Request request) {
        Context http = request.http();
        return Hashing.sha256()
                .newHasher()
                .putString(http.method() + " " + http.path() + "?" + http.queryString() + "\n", UTF_8)
                .putBytes(request.bytes())
                .hash();
    }
}
