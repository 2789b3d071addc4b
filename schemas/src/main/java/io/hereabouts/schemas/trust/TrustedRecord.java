package io.hereabouts.schemas.trust;

import org.apache.avro.specific.SpecificRecordBase;
import org.apache.avro.util.ClassSecurityValidator;

/**
 * The superclass of all generated records. Avro looks up only trusted classes, also when a builder copies a record or
 * fills in a default. The JVM initializes a superclass first, so no record can be used before it is trusted.
 */
public abstract class TrustedRecord extends SpecificRecordBase {

    static {
        trustAll();
    }

    /** Lets Avro look up all classes of Hereabouts by name. */
    public static void trustAll() {
        ClassSecurityValidator.setGlobal(ClassSecurityValidator.composite(
                ClassSecurityValidator.DEFAULT, type -> type.getName().startsWith("io.hereabouts.")));
    }
}
