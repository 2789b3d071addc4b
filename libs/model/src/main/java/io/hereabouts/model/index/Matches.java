package io.hereabouts.model.index;

import io.hereabouts.model.interest.EdgeId;
import java.util.Arrays;

/**
 * The result of {@link FilterIndex#lookup}: the edges that must receive a publication, and for each edge the distinct
 * handles of the neighborhoods that matched. One instance is reused for all lookups to avoid garbage, so a result is
 * valid only until the next lookup. Not thread-safe.
 */
public final class Matches {

    private EdgeId[] ids = new EdgeId[0];
    private int[] touched = new int[1];
    private int size;
    private int[] counts = new int[0];
    private long[][] handles = new long[0][];
    private boolean entityKnown;

    /** Returns whether some neighborhood contains the entity, even if no topic filter matched. */
    public boolean entityKnown() {
        return entityKnown;
    }

    /** Returns the number of edges that must receive the publication. */
    public int edges() {
        return size;
    }

    /** Returns the edge at {@code index}, which is from 0 to {@link #edges()} − 1. */
    public EdgeId edge(int index) {
        return ids[touched[index]];
    }

    /** Returns a small number that identifies the edge at {@code index} for the lifetime of the {@link FilterIndex}. */
    public int edgeCode(int index) {
        return touched[index];
    }

    /**
     * Returns the handles of the neighborhoods that matched for the edge at {@code index}. Only the first
     * {@link #handleCount} elements are valid, and only until the next lookup.
     */
    public long[] handles(int index) {
        return handles[touched[index]];
    }

    /** Returns the number of neighborhoods that matched for the edge at {@code index}; at least 1. */
    public int handleCount(int index) {
        return counts[touched[index]];
    }

    void begin(EdgeId[] edgesByCode, int edgeCodes) {
        for (int i = 0; i < size; i++) {
            counts[touched[i]] = 0;
        }
        size = 0;
        entityKnown = false;
        setEdges(edgesByCode, edgeCodes);
    }

    /**
     * Sets the table from edge codes to edge ids, and keeps the matches found so far. A lookup calls this method again
     * whenever it assigns a code to a new edge.
     */
    void setEdges(EdgeId[] edgesByCode, int edgeCodes) {
        ids = edgesByCode;
        if (handles.length < edgeCodes) {
            int known = handles.length;
            counts = Arrays.copyOf(counts, edgesByCode.length);
            handles = Arrays.copyOf(handles, edgesByCode.length);
            touched = Arrays.copyOf(touched, edgesByCode.length + 1);
            for (int edge = known; edge < handles.length; edge++) {
                handles[edge] = new long[8];
            }
        }
    }

    void entityIsKnown() {
        entityKnown = true;
    }

    /**
     * Adds a handle to an edge, unless it is a duplicate. Neighborhoods are processed one after another, so only the
     * edge's last handle has to be compared.
     */
    void add(int edge, long handle) {
        int count = counts[edge];
        if (count == 0 || handles[edge][count - 1] != handle) {
            addDistinct(edge, handle);
        }
    }

    /**
     * Adds a handle that the edge does not have yet. This method avoids a branch on whether the edge is already in the
     * result, because the processor could not predict that branch.
     */
    void addDistinct(int edge, long handle) {
        int count = counts[edge];
        touched[size] = edge;
        size += 1 + (-count >> 31);
        long[] of = handles[edge];
        if (count == of.length) {
            of = Arrays.copyOf(of, count * 2);
            handles[edge] = of;
        }
        of[count] = handle;
        counts[edge] = count + 1;
    }
}
