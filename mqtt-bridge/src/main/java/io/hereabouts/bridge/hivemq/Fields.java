package io.hereabouts.bridge.hivemq;

import java.lang.reflect.Field;
import org.jspecify.annotations.Nullable;

/** Reads and writes private fields of HiveMQ's objects. Stateless. */
final class Fields {

    private Fields() {}

    /** The value at the end of a path of fields, each declared by the class of the value before it. */
    static Object get(Object root, String... path) {
        Object value = root;
        try {
            for (String name : path) {
                value = field(value, name).get(value);
            }
            return value;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("Cannot read " + String.join(".", path) + " of " + root.getClass(), e);
        }
    }

    static void set(Object owner, String name, @Nullable Object value) {
        try {
            field(owner, name).set(owner, value);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("Cannot write " + name + " of " + owner.getClass(), e);
        }
    }

    private static Field field(Object owner, String name) throws NoSuchFieldException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
