package io.hereabouts.runtime.settings;

import org.eclipse.microprofile.config.spi.Converter;

/**
 * Passes the value of a Kafka client setting on unchanged. The default converter refuses an empty value, with which
 * Kafka turns features off, as in {@code metric.reporters=}. Public only for the configuration library. Stateless.
 */
public final class VerbatimConverter implements Converter<String> {

    @Override
    public String convert(String value) {
        return value;
    }
}
