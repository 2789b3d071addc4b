package io.hereabouts.system;

import io.hereabouts.testkit.process.Command;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Simulates a radio network with hosts in Linux network namespaces, which requires root. Each host has a radio
 * interface on a common bridge, and a wired interface to this machine for its clients and its uplink. Rules of nftables
 * determine which hosts hear each other, and drop other packets silently.
 */
final class RadioNetwork implements AutoCloseable {
    private final String prefix = "ha" + ProcessHandle.current().pid() % 100_000;
    private final int subnet = 64 + (int) (ProcessHandle.current().pid() % 64);
    private final int hosts;

    /** Creates hosts that are numbered from 1. At first, they hear no other host and have no uplink. */
    RadioNetwork(int hosts) {
        this.hosts = hosts;
        try {
            ip("netns add " + name(0));
            ip("-n " + name(0) + " link add air type bridge");
            ip("-n " + name(0) + " link set air up");
            IntStream.rangeClosed(1, hosts).forEach(this::add);
        } catch (IllegalStateException e) {
            close();
            throw e;
        }
    }

    private void add(int host) {
        String in = "-n " + name(host) + " ";
        ip("netns add " + name(host));
        ip(in + "link add radio type veth peer name r" + host + " netns " + name(0));
        ip("-n " + name(0) + " link set r" + host + " master air up");
        ip(in + "address add " + radio(host) + "/24 dev radio");
        ip("link add " + name(host) + " type veth peer name wire netns " + name(host));
        ip("address add " + gateway(host) + "/30 dev " + name(host));
        ip("link set " + name(host) + " up");
        ip(in + "address add " + address(host) + "/30 dev wire");
        List.of("lo", "radio", "wire").forEach(each -> ip(in + "link set " + each + " up"));
        configure(host, Set.of(), 0, List.of());
    }

    /**
     * Replaces the firewall rules of a host.
     *
     * @param heard the hosts whose packets this host receives
     * @param lossPercent the percentage of those packets that are lost
     * @param openPorts the ports of this machine to which the host may connect
     */
    void configure(int host, Set<Integer> heard, int lossPercent, List<Integer> openPorts) {
        StringBuilder rules = new StringBuilder(
                "flush ruleset; add table inet t; add chain inet t in { type filter hook input priority 0; };"
                        + "add chain inet t out { type filter hook output priority 0; };");
        rules.append(
                "add rule inet t in iifname radio numgen random mod 100 >= " + lossPercent + " ip saddr { 0.0.0.1");
        heard.forEach(other -> rules.append(", ").append(radio(other)));
        rules.append(" } accept; add rule inet t in iifname radio drop;");
        openPorts.forEach(port -> rules.append("add rule inet t out tcp dport " + port + " accept;"));
        rules.append("add rule inet t out oifname wire tcp sport != { 1883, 9400 } drop");
        Command.run(List.of("ip", "netns", "exec", name(host), "nft", rules.toString()))
                .requireSuccess();
    }

    /** Returns the command prefix that runs a program on the host. */
    List<String> wrapper(int host) {
        return List.of("ip", "netns", "exec", name(host));
    }

    /** Returns the address at which this machine reaches the host. */
    String address(int host) {
        return "10." + subnet + "." + host + ".2";
    }

    /** Returns the address at which the host reaches this machine. */
    String gateway(int host) {
        return "10." + subnet + "." + host + ".1";
    }

    private String radio(int host) {
        return "10." + subnet + ".0." + host;
    }

    private String name(int host) {
        return prefix + "n" + host;
    }

    private static void ip(String arguments) {
        Command.run(List.of(("ip " + arguments).split(" "))).requireSuccess();
    }

    @Override
    public void close() {
        IntStream.rangeClosed(0, hosts).forEach(host -> Command.run(List.of("ip", "netns", "delete", name(host))));
    }
}
