package io.hereabouts.cli.launcher;

import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.StackSettings;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Keeps a process from admitting other machines without authentication, unless its user has chosen that. Only edges and
 * consoles have such listeners. The HTTP port of the other components serves nothing but metrics, health checks and
 * schemas, for which a security file demands no login either. Stateless.
 */
public final class Exposure {

    private static final String CHOICE = "If only trusted machines can reach it, or if it is a container's port that is"
            + " published only on 127.0.0.1, set security.allow-unauthenticated=true (HEREABOUTS_SECURITY_ALLOW_UNAUTHENTICATED=true)";

    private static final Set<Component.Kind> WHOLE_SYSTEM = Set.of(Component.Kind.EDGE, Component.Kind.CONSOLE);

    private Exposure() {}

    /**
     * Checks the addresses of {@code hereabouts up}. May look up host names.
     *
     * @throws InvalidSettingsException naming each address beyond loopback, if there is neither a security file nor
     *     {@code security.allow-unauthenticated}
     */
    public static void checkUp(StackSettings settings) throws InvalidSettingsException {
        check(settings, WHOLE_SYSTEM, "Set security.file");
    }

    /** Checks the addresses of the demo like {@link #checkUp}. The demo takes no security file. */
    public static void checkDemo(StackSettings settings) throws InvalidSettingsException {
        check(settings, WHOLE_SYSTEM, "The demo takes no security file");
    }

    /** Checks the addresses of a process that runs one component, like {@link #checkUp}. */
    static void check(StackSettings settings, Component.Kind kind) throws InvalidSettingsException {
        check(settings, Set.of(kind), "Set security.file");
    }

    private static void check(StackSettings settings, Set<Component.Kind> kinds, String advice)
            throws InvalidSettingsException {
        if (settings.security().file().isPresent() || settings.security().allowUnauthenticated()) {
            return;
        }
        List<String> open = new ArrayList<>();
        if (kinds.contains(Component.Kind.EDGE)) {
            addIfBeyondLoopback("mqtt.host", settings.mqtt().host(), open);
            // The HTTP port of an edge shows payloads and locations, and ends sessions.
            addIfBeyondLoopback("http.host", settings.http().host(), open);
        }
        if (kinds.contains(Component.Kind.CONSOLE)) {
            addIfBeyondLoopback("console.host", settings.console().host(), open);
        }
        if (!open.isEmpty()) {
            throw new InvalidSettingsException(List.of(String.join(" and ", open)
                    + ", so everybody who reaches this process could read and change its data. " + advice + ". "
                    + CHOICE));
        }
    }

    private static void addIfBeyondLoopback(String setting, String host, List<String> open)
            throws InvalidSettingsException {
        try {
            if (!InetAddress.getByName(host).isLoopbackAddress()) {
                open.add(setting + " is '" + host + "'");
            }
        } catch (UnknownHostException e) {
            // This cannot be left to the listener, because the name might resolve by the time the listener binds.
            throw new InvalidSettingsException(
                    List.of(setting + " is '" + host + "', which is not an address of this machine"));
        }
    }
}
