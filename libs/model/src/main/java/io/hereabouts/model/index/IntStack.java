package io.hereabouts.model.index;

import java.util.Arrays;

/** A growable list of ints, used as a stack of free codes or as a reusable buffer for results. Not thread-safe. */
final class IntStack {

    private int[] values = new int[8];
    private int size;

    void push(int value) {
        if (size == values.length) {
            values = Arrays.copyOf(values, size * 2);
        }
        values[size++] = value;
    }

    int pop() {
        return values[--size];
    }

    int get(int index) {
        return values[index];
    }

    int size() {
        return size;
    }

    boolean isEmpty() {
        return size == 0;
    }

    /** Sets the size and returns the backing array, whose first {@code newSize} values the caller must then write. */
    int[] resized(int newSize) {
        if (newSize > values.length) {
            values = new int[newSize + newSize / 2];
        }
        size = newSize;
        return values;
    }

    long heapBytes() {
        return 16 + 4L * values.length;
    }
}
