package io.hereabouts.connectors.replay;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.connectors.replay.BadLineException.Kind;
import io.hereabouts.table.AmbiguousNumberException;
import io.hereabouts.table.Table;
import io.hereabouts.table.TableReader;
import io.hereabouts.table.TableRow;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The rows of a {@link Table} as JSON objects, whose keys are the names of the columns. Not thread-safe. */
final class TableRows implements Rows {

    private final TableReader reader;
    private final List<String> columns;

    /** For each column, whether an ambiguous number in it is an error. In other columns, it stays a string. */
    private final boolean[] isUsed;

    private @Nullable TableRow row;

    private TableRows(Table table, RowMapping mapping) throws IOException {
        this.columns = keys(table.columns(), mapping.columns());
        this.isUsed = new boolean[columns.size()];
        Set<String> named = mapping.columns();
        for (int i = 0; i < isUsed.length; i++) {
            isUsed[i] = mapping.keepsPayload() || named.contains(columns.get(i));
        }
        this.reader = table.open();
    }

    /**
     * Prepares to read a table for a mapping.
     *
     * @throws IllegalArgumentException if the table lacks a column that the mapping reads
     */
    static Source of(Table table, RowMapping mapping) {
        Set<String> missing = new TreeSet<>(mapping.columns());
        List<String> keys = keys(table.columns(), mapping.columns());
        keys.forEach(missing::remove);
        if (!missing.isEmpty()) {
            Character separator = mapping.file().dialect().separator();
            String found = separator != null && table.columns().size() == 1
                    ? "its only column is " + table.columns().getFirst() + ", because the separator is '" + separator
                            + "'"
                    : "its columns are " + String.join(", ", table.columns());
            throw new IllegalArgumentException("has no column " + String.join(", ", missing) + "; " + found);
        }
        Table located = table.withDegrees(mapping.shared().degreeKeys().stream()
                .filter(keys::contains)
                .map(key -> table.columns().get(keys.indexOf(key)))
                .toList());
        return new Source() {
            @Override
            public Rows open() throws IOException {
                return new TableRows(located, mapping);
            }

            @Override
            public void checkNumbers() throws IOException {
                if (located.decimalMark().isEmpty()) {
                    try (TableRows rows = new TableRows(located, mapping)) {
                        rows.readAllNumbers();
                    }
                }
            }
        };
    }

    /** Returns the key of each column. It is the mapping's name for the column, if only the case differs. */
    private static List<String> keys(List<String> columns, Set<String> named) {
        List<String> keys = new ArrayList<>(columns);
        for (String name : named) {
            List<String> alike = columns.stream().filter(name::equalsIgnoreCase).toList();
            if (alike.size() == 1 && !named.contains(alike.getFirst())) {
                keys.set(columns.indexOf(alike.getFirst()), name);
            }
        }
        return keys;
    }

    private void readAllNumbers() throws IOException {
        for (TableRow cells = reader.next(); cells != null; cells = reader.next()) {
            for (int i = 0; i < isUsed.length; i++) {
                var _ = isUsed[i] ? number(cells, i) : null;
            }
        }
    }

    @Override
    public boolean advance() throws IOException {
        row = reader.next();
        return row != null;
    }

    @Override
    public long line() {
        return Objects.requireNonNull(row).line();
    }

    @Override
    public long lastLine() {
        return reader.line();
    }

    @Override
    public long linesRead() {
        return reader.line();
    }

    @Override
    public List<Long> noteLines() {
        return reader.noteLines();
    }

    @Override
    public String text() {
        return Objects.requireNonNull(row).raw();
    }

    @Override
    public JsonNode json() throws BadLineException, IOException {
        TableRow cells = Objects.requireNonNull(row);
        TableRow.Problem problem = cells.problem();
        if (problem != null) {
            Kind kind = switch (problem.kind()) {
                case COLUMNS, QUOTE -> Kind.COLUMNS;
                case ENCODING -> Kind.ENCODING;
                case TOO_LONG -> Kind.TOO_LONG;
            };
            throw new BadLineException(kind, problem.message());
        }
        ObjectNode object = JsonNodeFactory.instance.objectNode();
        for (int i = 0; i < isUsed.length; i++) {
            object.set(columns.get(i), CellValues.json(cells.text(i), number(cells, i)));
        }
        return object;
    }

    private @Nullable String number(TableRow cells, int column) throws IOException {
        try {
            return cells.number(column);
        } catch (AmbiguousNumberException e) {
            if (isUsed[column]) {
                throw e;
            }
            return null;
        }
    }

    @Override
    public void close() throws IOException {
        reader.close();
    }
}
