package io.hereabouts.cli.common;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.function.Supplier;

/** Input that the user must correct: exit code 2. */
public final class InputException extends Exception {

    private static final long serialVersionUID = 1L;

    public InputException(String message) {
        super(message);
    }

    /** What is wrong with a file that cannot be read, for a person. */
    public static InputException unreadable(Object file, IOException e) {
        return new InputException(file + ": cannot be read: " + why(e, "no such file"));
    }

    /** What is wrong with a file that cannot be written, for a person. */
    public static InputException unwritable(Object file, IOException e) {
        return new InputException(file + ": cannot be written: " + why(e, "no such directory"));
    }

    /** Returns the supplier's value; its {@link IllegalArgumentException} becomes wrong input, after this prefix. */
    public static <T> T checked(String prefix, Supplier<T> value) throws InputException {
        try {
            return value.get();
        } catch (IllegalArgumentException e) {
            throw new InputException(prefix + e.getMessage());
        }
    }

    private static String why(IOException e, String missing) {
        return e instanceof NoSuchFileException
                ? missing
                : e instanceof AccessDeniedException ? "permission denied" : String.valueOf(e.getMessage());
    }
}
