package io.hereabouts.cli.common;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.function.Supplier;

/**
 * An error in the arguments or input files, which the user must correct. The command prints the message and exits with
 * code 2.
 */
public final class InputException extends Exception {

    private static final long serialVersionUID = 1L;

    public InputException(String message) {
        super(message);
    }

    /** Creates the error for a file that cannot be read, such as {@code a.json: cannot be read: no such file}. */
    public static InputException unreadable(Object file, IOException e) {
        return new InputException(file + ": cannot be read: " + why(e, "no such file"));
    }

    /**
     * Creates the error for a file that cannot be written, such as {@code out: cannot be written: permission denied}.
     */
    public static InputException unwritable(Object file, IOException e) {
        return new InputException(file + ": cannot be written: " + why(e, "no such directory"));
    }

    /**
     * Returns the supplier's value. If the supplier throws an {@link IllegalArgumentException}, throws an
     * {@code InputException} with the same message after {@code prefix}.
     */
    public static <T> T checked(String prefix, Supplier<T> value) throws InputException {
        try {
            return value.get();
        } catch (IllegalArgumentException e) {
            throw new InputException(prefix + e.getMessage());
        }
    }

    private static String why(IOException e, String missing) {
        return switch (e) {
            case NoSuchFileException _ -> missing;
            case AccessDeniedException _ -> "permission denied";
            default -> String.valueOf(e.getMessage());
        };
    }
}
