package io.hereabouts.testkit.stack;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Gives a test a new stack in place of the {@link SharedStack} of its class. Use it if the test stops or adds a
 * component, or changes something that applies to all clients, such as the rules or the security file.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface OwnStack {

    /** Returns the reason why the test cannot share a stack, such as "kills an edge". */
    String value();
}
