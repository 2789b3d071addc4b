package io.hereabouts.model.text;

import java.math.BigDecimal;
import java.math.RoundingMode;

/** Formats distances in meters for display. */
public final class Metres {

    private Metres() {}

    /**
     * Formats a rounded distance, such as {@code 2.4 m}, {@code 63 m} or {@code 12.5 km}. A small distance gets up to
     * three decimal places, so that it does not appear as {@code 0 m}.
     */
    public static String format(double metres) {
        return beside(metres, 0);
    }

    /**
     * Formats a rounded distance that is shown next to a limit. Up to three decimal places are used so that rounding
     * does not move the distance onto or across the limit. With a limit of 40 m, 40.2 m is {@code 40.2 m} and not
     * {@code 40 m}.
     */
    public static String beside(double metres, double limit) {
        int decimals = metres < 10 ? 1 : metres < 10_000 ? 0 : -2;
        while (decimals < 3 && Math.signum(round(metres, decimals) - limit) != Math.signum(metres - limit)) {
            decimals++;
        }
        double rounded = round(metres, decimals);
        return decimals == -2 ? Decimals.format(rounded / 1000) + " km" : exact(rounded);
    }

    /** Formats a distance that a user has chosen, such as a limit, without rounding. */
    public static String exact(double metres) {
        return Decimals.format(metres) + " m";
    }

    private static double round(double metres, int decimals) {
        return BigDecimal.valueOf(metres)
                .setScale(decimals, RoundingMode.HALF_UP)
                .doubleValue();
    }
}
