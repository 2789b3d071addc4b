package io.hereabouts.bridge.config;

import io.netty.handler.ssl.CipherSuiteConverter;
import java.security.GeneralSecurityException;
import java.security.Security;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;

/** The cipher suites of the encrypted listeners. Stateless. */
public final class CipherSuites {

    /**
     * Netty's defaults without RSA key exchange. That exchange has no forward secrecy: whoever obtains the edge's key
     * can decrypt all recorded connections.
     */
    public static final List<String> DEFAULTS = List.of(
            "TLS_AES_128_GCM_SHA256",
            "TLS_AES_256_GCM_SHA384",
            "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
            "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA");

    private static final String DISABLED_ALGORITHMS = "jdk.tls.disabledAlgorithms";

    private CipherSuites() {}

    /**
     * Returns the standard names of the {@link #DEFAULTS} and then of the extra suites, in the order of preference.
     *
     * <p>If Java disables an extra suite by its name, this method lifts that ban for the whole process. Java reads its
     * bans only once, so the first call must precede any use of TLS.
     *
     * @param extra standard names or those of OpenSSL; one element may have several names, separated by colons
     * @param problems receives a sentence for each suite that cannot be used
     */
    static List<String> enable(List<String> extra, List<String> problems) {
        List<String> names = extra.stream()
                .flatMap(each -> Stream.of(each.split(":", -1)))
                .map(String::strip)
                .toList();
        names.forEach(name -> liftBan(standardName(name)));
        List<String> suites = new ArrayList<>(DEFAULTS);
        for (String name : names) {
            if (isSupported(standardName(name))) {
                suites.add(standardName(name));
            } else {
                problems.add("mqtt.tls.extra-cipher-suites has '" + name + "', which Java does not know or has"
                        + " disabled; expected a name such as AES128-SHA or TLS_RSA_WITH_AES_128_CBC_SHA");
            }
        }
        return suites.stream().distinct().toList();
    }

    private static String standardName(String name) {
        return Objects.requireNonNullElse(CipherSuiteConverter.toJava(name, "TLS"), name);
    }

    /** Removes the suite's own entry, and a pattern such as {@code TLS_RSA_*}. Bans of algorithms such as RC4 stay. */
    private static void liftBan(String suite) {
        String bans = Objects.requireNonNullElse(Security.getProperty(DISABLED_ALGORITHMS), "");
        Security.setProperty(
                DISABLED_ALGORITHMS,
                Stream.of(bans.split(",", -1))
                        .map(String::strip)
                        .filter(ban ->
                                !(ban.endsWith("*") ? suite.startsWith(ban.replace("*", "")) : suite.equals(ban)))
                        .collect(Collectors.joining(", ")));
    }

    private static boolean isSupported(String suite) {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, null, null);
            return List.of(context.getSupportedSSLParameters().getCipherSuites())
                    .contains(suite);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("Java does not support TLS", e);
        }
    }
}
