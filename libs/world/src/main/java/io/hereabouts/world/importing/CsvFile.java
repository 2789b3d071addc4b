package io.hereabouts.world.importing;

import io.hereabouts.table.DialectException;
import io.hereabouts.table.Ids;
import io.hereabouts.table.Table;
import io.hereabouts.table.TableReader;
import io.hereabouts.table.TableRow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A CSV file, or one sheet of an Excel workbook, to import. Each row is a feature, and all columns other than those of
 * the geometry become properties. A number is stored in the plain form that filters and rules read, so {@code 1.500} in
 * a file with decimal commas becomes {@code 1500}. Ids and names are labels, and keep their points and commas.
 *
 * @param layout the geometry columns and the dialect
 * @param rules the rules that turn rows into entities
 */
public record CsvFile(Path file, CsvLayout layout, ImportRules rules) implements LocalFile {

    @Override
    public FeatureReader open(ReadProgress progress) throws IOException {
        if (!Files.isRegularFile(file)) {
            throw new NoSuchFileException(file.toString(), null, "no such file");
        }
        try {
            Table table = Table.of(file, layout.dialect()).withLongRows();
            for (String column : layout.place().columns()) {
                if (!table.columns().contains(column)) {
                    throw new IOException(
                            "no column '" + column + "'; the columns are: " + String.join(", ", table.columns()));
                }
            }
            if (layout.place() instanceof CsvLayout.LonLat && !layout.system().isProjected()) {
                table = table.withDegrees(layout.place().columns());
            }
            return new FeatureReader(new Rows(this, table, progress), rules);
        } catch (IOException e) {
            throw explained(e);
        }
    }

    /** Returns the reader's question about a file, followed by the option that answers it. */
    public static String withOption(DialectException question) {
        return question.getMessage() + "; "
                + switch (question.setting()) {
                    case ENCODING -> "name the character set with --encoding, or 'csv.encoding' in a manifest";
                    case DECIMAL_MARK -> "give --decimal-comma or --decimal-point, or 'csv.decimalComma' in a manifest";
                    case SHEET -> "choose a sheet with --layer, or 'layer' in a manifest";
                    case HEADER -> "add a first row that names the columns";
                };
    }

    /**
     * Returns a feature without an id for a row that cannot be read. Its cells may be shifted, so the entity that it
     * stands for is unknown.
     */
    static RawFeature badRow(String position, TableRow.Problem problem) {
        String subject = problem.kind() == TableRow.Kind.QUOTE ? "" : "row ";
        return RawFeature.bad(position, null, Map.of(), subject + problem.message());
    }

    private IOException explained(IOException e) {
        return new IOException(
                file + ": " + (e instanceof DialectException question ? withOption(question) : e.getMessage()), e);
    }

    private static final class Rows implements RawFeature.Source {

        private final CsvFile csv;
        private final List<String> columns;
        private final TableReader reader;
        private final int idColumn;
        private final int nameColumn;
        private final int geometryColumn;
        private long bytesRead;
        private int notes;

        Rows(CsvFile csv, Table table, ReadProgress progress) throws IOException {
            this.csv = csv;
            this.columns = table.columns();
            this.idColumn = indexOf(csv.rules.ids().property());
            this.nameColumn = indexOf(csv.rules.nameProperty() == null ? "name" : csv.rules.nameProperty());
            List<String> place = csv.layout.place().columns();
            this.geometryColumn = place.size() == 1 ? indexOf(place.getFirst()) : -1;
            long size = Files.size(csv.file);
            this.reader = table.open(bytes -> {
                bytesRead += bytes;
                progress.read(Math.min(bytesRead, size), size);
            });
        }

        private int indexOf(@Nullable String column) {
            return column == null ? -1 : columns.indexOf(column);
        }

        @Override
        public @Nullable RawFeature next() throws IOException {
            try {
                TableRow row = reader.next();
                return row == null ? nextNote() : feature(row);
            } catch (IOException e) {
                throw csv.explained(e);
            }
        }

        private @Nullable RawFeature nextNote() {
            List<Long> lines = reader.noteLines();
            return notes == lines.size()
                    ? null
                    : RawFeature.without(
                            RawFeature.Kind.LEFT_OUT,
                            "line " + lines.get(notes++),
                            null,
                            Map.of(),
                            "units, a note or a total");
        }

        private RawFeature feature(TableRow row) throws IOException {
            String position = "line " + row.line();
            TableRow.Problem problem = row.problem();
            if (problem != null && problem.kind() == TableRow.Kind.ENCODING) {
                // Another encoding would change other rows too, so none of them can be trusted.
                throw new DialectException(DialectException.Setting.ENCODING, position + " " + problem.message());
            }
            if (problem != null) {
                return badRow(position, problem);
            }
            Map<String, String> values = HashMap.newHashMap(columns.size());
            for (int column = 0; column < columns.size(); column++) {
                values.put(columns.get(column), value(row, column));
            }
            return csv.layout.feature(position, values, csv.rules.moving());
        }

        private String value(TableRow row, int column) throws IOException {
            String text = row.text(column);
            if (column == idColumn) {
                return Ids.canonical(text);
            }
            String number = column == nameColumn || column == geometryColumn ? null : row.number(column);
            return number == null ? text : number;
        }

        @Override
        public void close() throws IOException {
            reader.close();
        }
    }
}
