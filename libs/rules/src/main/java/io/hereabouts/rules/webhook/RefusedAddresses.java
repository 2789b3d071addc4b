package io.hereabouts.rules.webhook;

import java.net.InetAddress;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;

/**
 * The IP addresses to which no webhook connects. They are the link-local addresses, at which clouds hand out the
 * credentials of a machine, and the few other addresses that clouds use for that purpose. Loopback and private
 * addresses are allowed, because many receivers run beside Hereabouts. Stateless.
 */
public final class RefusedAddresses {

    public static final String REASON = "the host has a link-local or cloud metadata address, which is refused";

    /** The metadata services outside the link-local ranges, in hexadecimal. */
    private static final Set<String> METADATA_SERVICES = Set.of(
            "646464c8", // Alibaba Cloud, 100.100.100.200
            "a83f8110", // Azure, 168.63.129.16
            "fd2000ce000000000000000000000254"); // Google Cloud, fd20:ce::254

    private static final String LINK_LOCAL_IPV4 = "a9fe"; // 169.254.0.0/16
    private static final String AWS_IPV6 = "fd000ec2"; // fd00:ec2::/32

    /** The prefixes of IPv6 addresses that are followed by an IPv4 address, and may be delivered to it. */
    private static final List<String> EMBEDS_IPV4 = List.of(
            "00000000000000000000ffff", // IPv4-mapped, RFC 4291
            "000000000000000000000000", // IPv4-compatible, RFC 4291
            "0064ff9b0000000000000000", // NAT64, RFC 6052
            "2002"); // 6to4, RFC 3056

    private static final int IPV4_DIGITS = 8;

    private RefusedAddresses() {}

    public static boolean contains(InetAddress address) {
        return address.isLinkLocalAddress() || contains(HexFormat.of().formatHex(address.getAddress()));
    }

    private static boolean contains(String hex) {
        if (METADATA_SERVICES.contains(hex)) {
            return true;
        }
        if (hex.length() == IPV4_DIGITS) {
            return hex.startsWith(LINK_LOCAL_IPV4);
        }
        return hex.startsWith(AWS_IPV6)
                || EMBEDS_IPV4.stream()
                        .filter(hex::startsWith)
                        .anyMatch(prefix -> contains(hex.substring(prefix.length(), prefix.length() + IPV4_DIGITS)));
    }
}
