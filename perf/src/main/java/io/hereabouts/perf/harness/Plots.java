package io.hereabouts.perf.harness;

import java.awt.Color;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.knowm.xchart.CategoryChart;
import org.knowm.xchart.CategoryChartBuilder;
import org.knowm.xchart.ChartEncoder;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYChartBuilder;
import org.knowm.xchart.internal.chartpart.Chart;
import org.knowm.xchart.style.AxesChartStyler;
import org.knowm.xchart.style.Styler.LegendPosition;

/**
 * Draws a result as SVG and PNG files, without needing a display. If the result has {@link Graph}s, each becomes a line
 * chart. Otherwise there is one bar chart for each unit, with a bar for each figure.
 */
public final class Plots {

    private static final int WIDTH = 900;
    private static final int HEIGHT = 540;

    private Plots() {}

    /**
     * Writes the charts as {@code perf-<scenario>-….svg} and {@code .png} into the directory, creating it if necessary.
     */
    public static void write(Result result, Path directory) throws IOException {
        System.setProperty("java.awt.headless", "true");
        Files.createDirectories(directory);
        String prefix = "perf-" + result.scenario().name().replace(' ', '-') + "-";
        for (Graph graph : result.graphs()) {
            save(lines(graph), directory.resolve(prefix + graph.name()));
        }
        if (result.graphs().isEmpty()) {
            Map<String, CategoryChart> charts = bars(result);
            int number = 1;
            for (CategoryChart chart : charts.values()) {
                save(chart, directory.resolve(prefix + number++));
            }
        }
    }

    private static void save(Chart<?, ?> chart, Path path) throws IOException {
        ChartEncoder.saveChart(chart, path.toString(), "png");
        ChartEncoder.saveChart(chart, path.toString(), "svg");
    }

    private static XYChart lines(Graph graph) {
        XYChart chart = new XYChartBuilder()
                .width(WIDTH)
                .height(HEIGHT)
                .title(graph.title())
                .xAxisTitle(graph.xLabel())
                .yAxisTitle(graph.yLabel())
                .build();
        chart.getStyler().setXAxisLogarithmic(graph.logX());
        chart.getStyler().setYAxisLogarithmic(graph.logY());
        inkOnPaper(chart.getStyler());
        if (!graph.logY()) {
            chart.getStyler().setYAxisMin(0.0);
        }
        for (Graph.Line line : graph.lines()) {
            chart.addSeries(line.name(), line.x(), line.y());
        }
        return chart;
    }

    /**
     * Returns one bar chart for each unit. Each figure's bar shows its median, with an error bar that covers its
     * minimum and maximum.
     */
    private static Map<String, CategoryChart> bars(Result result) {
        Map<String, CategoryChart> charts = new LinkedHashMap<>();
        for (Measurement figure : result.figures()) {
            CategoryChart chart = charts.computeIfAbsent(figure.unit(), unit -> bars(result, unit));
            double most = Math.max(figure.max() - figure.median(), figure.median() - figure.min());
            chart.addSeries(figure.of(), List.of(result.scenario().name()), List.of(figure.median()), List.of(most));
        }
        return charts;
    }

    private static CategoryChart bars(Result result, String unit) {
        long count = result.figures().stream()
                .filter(figure -> figure.unit().equals(unit))
                .count();
        CategoryChart chart = new CategoryChartBuilder()
                .width(WIDTH)
                .height((int) Math.max(HEIGHT, 60 + 20 * count))
                .title("perf " + result.scenario().name())
                .yAxisTitle(unit)
                .build();
        chart.getStyler().setLegendPosition(LegendPosition.OutsideE);
        inkOnPaper(chart.getStyler());
        return chart;
    }

    private static void inkOnPaper(AxesChartStyler styler) {
        styler.setLocale(Locale.ROOT);
        styler.setChartBackgroundColor(Color.WHITE);
        styler.setLegendBorderColor(Color.WHITE);
        styler.setPlotBorderVisible(false);
        styler.setPlotGridLinesColor(new Color(0xdd, 0xdd, 0xdd));
    }
}
