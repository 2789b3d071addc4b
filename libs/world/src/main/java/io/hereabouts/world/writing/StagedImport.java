package io.hereabouts.world.writing;

import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.ops.TemporaryFiles;
import io.hereabouts.world.EncodedChanges;
import io.hereabouts.world.EncodedEntity;
import io.hereabouts.world.StoredEntities;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.importing.IdHashSet;
import io.hereabouts.world.importing.IdRule;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;

/**
 * The entities of an import, kept in a temporary file between reading and writing. An import can therefore read its
 * whole input, compare it with the world model and ask the user before it changes anything. It needs 32 to 64 bytes of
 * memory for each entity.
 *
 * <p>Call {@link #add} for each entity, then {@link #compare}, and then {@link #writeTo}. If the temporary file fails,
 * the methods throw an {@link UncheckedIOException}. Not thread-safe.
 */
public final class StagedImport implements AutoCloseable {

    private static final int BUFFER_BYTES = 1 << 16;

    private final FileChannel file;
    private final OutputStream out;

    /** The number of the last entity with each id. Entities are numbered from 1. */
    private final IdHashSet numberById = new IdHashSet();

    /** The numbers of the entities that a later entity replaces, or that the world model already has. */
    private final BitSet notToWrite = new BitSet();

    /** The position in the file at which each entity ends, by its number. */
    private long[] ends = new long[1024];

    /** The part of the file that was read last. */
    private ByteBuffer window = ByteBuffer.allocate(0);

    private long windowStart;
    private int count;
    private int ids;

    public StagedImport() {
        try {
            this.file = FileChannel.open(
                    TemporaryFiles.createFile(TemporaryFiles.DIRECTORY, "import"),
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE,
                    StandardOpenOption.DELETE_ON_CLOSE);
        } catch (IOException e) {
            throw failed(e);
        }
        this.out = new BufferedOutputStream(Channels.newOutputStream(file), BUFFER_BYTES);
    }

    /** Adds an entity, which replaces an earlier entity with the same id. */
    public void add(PhysicalEntity entity) {
        byte[] bytes = EncodedEntity.of(entity).toBytes();
        try {
            out.write(bytes);
        } catch (IOException e) {
            throw failed(e);
        }
        if (++count == ends.length) {
            ends = Arrays.copyOf(ends, 2 * count);
        }
        ends[count] = ends[count - 1] + bytes.length;
        int replaced = numberById.put(entity.id().value(), count);
        if (replaced == 0) {
            ids++;
        } else {
            notToWrite.set(replaced);
        }
    }

    /**
     * Compares the entities with the world model. An entity that the world model has in its category, but only with
     * {@linkplain IdRule#respelled another spelling} of its id, gets the stored id. Only that needs a second scan.
     *
     * @param categories the paths of all categories that occur in the import
     * @param idPrefixes the id prefixes of the imported files
     * @param others receives the stored entities whose ids are not in the import
     */
    public ImportEffect compare(
            StoredEntities world, Set<String> categories, List<String> idPrefixes, Consumer<PhysicalEntity> others)
            throws WorldUnavailableException {
        flush();
        var counter = new ImportEffect.Counter(ids, categories);
        BitSet compared = new BitSet();
        BitSet spelledOtherwise = new BitSet();
        ToIntFunction<PhysicalEntity> respelled =
                stored -> numberById.get(IdRule.respelled(stored.id().value(), idPrefixes));
        Predicate<EncodedEntity> takeIfUnchanged = stored -> {
            int number = numberById.get(stored.id().value());
            if (number == 0 || !Arrays.equals(read(number, /* readsAhead= */ false), stored.toBytes())) {
                return false;
            }
            compared.set(number);
            notToWrite.set(number);
            counter.addUnchanged();
            return true;
        };
        world.scan(takeIfUnchanged, stored -> {
            int number = numberById.get(stored.id().value());
            if (number != 0) {
                if (!takeIfUnchanged.test(EncodedEntity.of(stored))) {
                    compared.set(number);
                    counter.add(
                            stored,
                            EncodedEntity.fromBytes(read(number, /* readsAhead= */ false))
                                    .decode());
                }
            } else if (respelled.applyAsInt(stored) != 0) {
                spelledOtherwise.set(respelled.applyAsInt(stored));
            } else {
                others.accept(stored);
            }
        });
        if (!spelledOtherwise.isEmpty()) {
            world.scan(stored -> {
                int number = respelled.applyAsInt(stored);
                if (numberById.get(stored.id().value()) == 0 && spelledOtherwise.get(number)) {
                    if (!compared.get(number) && takeIdOf(stored, number, counter)) {
                        compared.set(number);
                    } else {
                        others.accept(stored);
                    }
                }
            });
        }
        return counter.effect();
    }

    /** Gives an entity the id of a stored entity if both have a top-level category in common, and returns whether so. */
    private boolean takeIdOf(PhysicalEntity stored, int number, ImportEffect.Counter counter) {
        PhysicalEntity imported =
                EncodedEntity.fromBytes(read(number, /* readsAhead= */ false)).decode();
        PhysicalEntity renamed = IdRule.withIdOf(stored, imported).orElse(null);
        if (renamed == null) {
            return false;
        }
        counter.add(stored, renamed);
        notToWrite.set(number);
        if (!renamed.equals(stored)) {
            add(renamed);
        }
        return true;
    }

    /** Passes the new and the changed entities to a target. The caller must then call {@link WorldTarget#finish}. */
    public void writeTo(WorldTarget target) throws WorldUnavailableException {
        flush();
        int[] numbers = IntStream.rangeClosed(1, count)
                .filter(number -> !notToWrite.get(number))
                .toArray();
        // The entities are read only while they are sent. In a buffer, they would outlive several garbage collections.
        List<EncodedEntity> entities = new AbstractList<>() {
            @Override
            public EncodedEntity get(int index) {
                return EncodedEntity.fromBytes(read(numbers[index], /* readsAhead= */ true));
            }

            @Override
            public int size() {
                return numbers.length;
            }
        };
        int from = 0;
        long bytes = 0;
        for (int to = 1; to <= numbers.length; to++) {
            bytes += sizeOf(numbers[to - 1]);
            if (WorldTarget.isFull(to - from, bytes)) {
                target.apply(new EncodedChanges(entities.subList(from, to), List.of()));
                from = to;
                bytes = 0;
            }
        }
        // The rest is buffered, so that it forms one world version with the caller's deletions.
        for (EncodedEntity entity : entities.subList(from, numbers.length)) {
            target.upsert(entity);
        }
    }

    private int sizeOf(int number) {
        return (int) (ends[number] - ends[number - 1]);
    }

    /** @param readsAhead true to keep the following bytes of the file for the next calls */
    private byte[] read(int number, boolean readsAhead) {
        long start = ends[number - 1];
        if (start < windowStart || ends[number] > windowStart + window.limit()) {
            long size = Math.max(sizeOf(number), readsAhead ? Math.min(BUFFER_BYTES, ends[count] - start) : 0);
            window = ByteBuffer.allocate((int) size);
            windowStart = start;
            try {
                while (window.hasRemaining()) {
                    if (file.read(window, start + window.position()) < 0) {
                        throw new IOException("the file is truncated");
                    }
                }
            } catch (IOException e) {
                throw failed(e);
            }
        }
        int offset = (int) (start - windowStart);
        return Arrays.copyOfRange(window.array(), offset, offset + sizeOf(number));
    }

    private void flush() {
        try {
            out.flush();
        } catch (IOException e) {
            throw failed(e);
        }
    }

    private static UncheckedIOException failed(IOException e) {
        return new UncheckedIOException(TemporaryFiles.cannotKeep("the import", e), e);
    }

    /** Deletes the temporary file. */
    @Override
    public void close() {
        try {
            file.close();
        } catch (IOException e) {
            throw failed(e);
        }
    }
}
