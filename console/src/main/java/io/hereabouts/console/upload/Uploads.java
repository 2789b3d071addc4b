package io.hereabouts.console.upload;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Scheduler;
import io.hereabouts.runtime.ops.HttpStatusException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/** The uploads that wait to be imported. Bounds their number, and deletes those that are abandoned. Thread-safe. */
final class Uploads implements AutoCloseable {

    private static final int MAX_UPLOADS = 8;
    private static final int MAX_PER_USER = 4;
    private static final Duration MAX_IDLE = Duration.ofMinutes(30);

    private final Cache<String, Upload> byId = Caffeine.newBuilder()
            .expireAfterAccess(MAX_IDLE)
            .scheduler(Scheduler.systemScheduler())
            .executor(Runnable::run)
            .<String, Upload>removalListener((id, upload, cause) -> {
                if (upload != null) {
                    upload.delete();
                }
            })
            .build();

    /**
     * Begins an upload and returns its id. A user who has too many loses the one that has been idle for longest, so
     * that closed browser tabs do not lock that user out.
     *
     * @throws HttpStatusException 429 if other users have too many
     */
    synchronized String begin(String owner, String name, long size) throws IOException {
        List<String> own = byId.policy().expireAfterAccess().orElseThrow().oldest(MAX_UPLOADS).entrySet().stream()
                .filter(each -> each.getValue().owner().equals(owner))
                .map(each -> each.getKey())
                .toList();
        if (own.size() >= MAX_PER_USER) {
            byId.invalidate(own.get(0));
        } else if (byId.estimatedSize() >= MAX_UPLOADS) {
            throw new HttpStatusException(429, "Too many uploads are waiting to be imported. Try again later.");
        }
        String id = UUID.randomUUID().toString();
        byId.put(id, new Upload(owner, name, size));
        return id;
    }

    /** @throws HttpStatusException 404 unless this user has such an upload */
    Upload get(String owner, String id) {
        Upload upload = byId.getIfPresent(id);
        if (upload == null || !upload.owner().equals(owner)) {
            throw unknown();
        }
        return upload;
    }

    void delete(String id) {
        byId.invalidate(id);
    }

    static HttpStatusException unknown() {
        return new HttpStatusException(404, "The upload is unknown or has expired. Upload the file again.");
    }

    @Override
    public void close() {
        byId.invalidateAll();
    }
}
