package io.hereabouts.cluster.session;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Packs the few small parts of a typical session into one array, which takes a quarter of the memory of a map. Each
 * name and each value is preceded by its length.
 */
final class Parts {
    private static final int MAX_PARTS = 16;
    private static final int MAX_BYTES = 1_024;

    private Parts() {}

    /** Returns the packed parts, or null if they are so many or so large that unpacking them would be slow. */
    static byte @Nullable [] pack(Map<String, byte[]> parts) {
        if (parts.size() > MAX_PARTS) {
            return null;
        }
        ByteBuffer out = ByteBuffer.allocate(MAX_BYTES);
        for (Map.Entry<String, byte[]> part : parts.entrySet()) {
            byte[] name = part.getKey().getBytes(StandardCharsets.UTF_8);
            byte[] value = part.getValue();
            if (out.remaining() < 2 * Short.BYTES + name.length + value.length) {
                return null;
            }
            out.putShort((short) name.length)
                    .put(name)
                    .putShort((short) value.length)
                    .put(value);
        }
        return Arrays.copyOf(out.array(), out.position());
    }

    static Map<String, byte[]> unpack(byte @Nullable [] packed) {
        Map<String, byte[]> parts = new LinkedHashMap<>(4);
        if (packed != null) {
            ByteBuffer in = ByteBuffer.wrap(packed);
            while (in.hasRemaining()) {
                parts.put(new String(next(in), StandardCharsets.UTF_8), next(in));
            }
        }
        return parts;
    }

    private static byte[] next(ByteBuffer in) {
        byte[] bytes = new byte[in.getShort()];
        in.get(bytes);
        return bytes;
    }
}
