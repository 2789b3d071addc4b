package io.hereabouts.console.upload;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Scheduler;
import io.hereabouts.runtime.http.HttpStatusException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/**
 * The uploads that have not been imported yet. Their number is limited, and an upload that is idle for 30 minutes is
 * deleted. Thread-safe.
 */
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
     * Begins an upload and returns its id. If the user already has {@link #MAX_PER_USER} uploads, the longest idle one
     * is deleted, so that uploads abandoned in closed browser tabs do not lock the user out.
     *
     * @throws HttpStatusException 429 if all users together already have {@link #MAX_UPLOADS} uploads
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

    /**
     * Returns a user's upload.
     *
     * @throws HttpStatusException 404 if the upload does not exist, or belongs to another user
     */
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
