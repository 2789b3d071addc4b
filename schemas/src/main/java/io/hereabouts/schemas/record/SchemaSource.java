package io.hereabouts.schemas.record;

/** A place in which other releases store their schemas before they write records with them. */
@FunctionalInterface
public interface SchemaSource {

    /**
     * Passes the schema with this id to {@link SchemaIds#learn}, if it is stored. The call comes from whichever thread
     * has met the id in a record, and may block.
     *
     * @throws IllegalStateException if the source cannot tell whether the schema is stored
     */
    void lookUp(int id);
}
