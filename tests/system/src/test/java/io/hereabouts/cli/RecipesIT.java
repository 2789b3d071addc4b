package io.hereabouts.cli;

import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the recipes that need no other product, on free ports. */
@Tag("slow")
class RecipesIT {

    private static final String PAGE = "docs/recipes/routes-and-ceilings.md";
    private static final String PLACES = "docs/recipes/routes-and-zones.geojson";

    @Test
    void shouldReportAVanOffItsRouteAndADroneAboveItsCeiling(@TempDir Path checkout) throws Exception {
        Launcher.linkInto(checkout);
        Files.createDirectories(checkout.resolve(PAGE).getParent());
        Files.copy(Path.of("../..", PLACES), checkout.resolve(PLACES));
        String mqttPort = String.valueOf(Ports.free());
        Files.writeString(
                checkout.resolve(PAGE),
                Files.readString(Path.of("../..", PAGE)).replaceAll("hereabouts [ps]ub", "$0 -p " + mqttPort));
        Map<String, String> environment = Map.of(
                "HEREABOUTS_JAVA_OPTS",
                Launcher.JAVA_OPTIONS,
                "HEREABOUTS_KAFKA_PORT",
                String.valueOf(Ports.free()),
                "HEREABOUTS_MQTT_PORT",
                mqttPort,
                "HEREABOUTS_CONSOLE_PORT",
                String.valueOf(Ports.free()),
                "HEREABOUTS_HTTP_PORT",
                "0");

        try (Walkthrough reader = new Walkthrough(checkout, PAGE, environment)) {
            reader.followToEnd();
        }
    }
}
