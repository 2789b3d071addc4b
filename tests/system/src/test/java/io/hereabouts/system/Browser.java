package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.testkit.process.Ports;
import java.awt.image.BufferedImage;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.logging.Level;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.imageio.ImageIO;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.ThrowingRunnable;
import org.openqa.selenium.By;
import org.openqa.selenium.ElementClickInterceptedException;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.Point;
import org.openqa.selenium.Rectangle;
import org.openqa.selenium.WebDriverException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;

/**
 * Controls headless Chromium on the console's page. Methods that take a position assume that the map is centered on 0°
 * 0° at zoom 14, as it is after {@link #open}.
 */
public final class Browser implements AutoCloseable {

    /** The color of a vehicle on the map. */
    static final String VEHICLE = "#2444d6";

    /** The width of the page in a browser {@link #ofReader}. */
    public static final int READER_WIDTH = Integer.getInteger("browser.width", 1440);

    private static final int ZOOM = 14;
    private static final double PIXELS_PER_DEGREE = (256 << ZOOM) / 360.0;

    /** Keeps a list of the page's timers, for {@link #skipWaiting}. */
    private static final String TIMERS = """
            (() => {
                const [set, clear, timers] = [setTimeout, clearTimeout, new Map()];
                window.setTimeout = (task, millis = 0, ...values) => {
                    const run = () => (clearTimeout(id), task(...values));
                    const id = set(run, millis);
                    timers.set(id, { run, due: performance.now() + millis });
                    return id;
                };
                window.clearTimeout = (id) => (timers.delete(id), clear(id));
                AbortSignal.timeout = (millis) => {
                    const controller = new AbortController();
                    setTimeout(() => controller.abort(new DOMException('signal timed out', 'TimeoutError')), millis);
                    return controller.signal;
                };
                window.skipWaiting = (millis) => [...timers]
                    .filter(([, { due }]) => due <= performance.now() + millis)
                    .sort(([, a], [, b]) => a.due - b.due)
                    .forEach(([id, { run }]) => timers.has(id) && run());
            })()
            """;

    /** How long a step waits for the page. A lower value shortens a run in which tests are expected to fail. */
    private static final Duration TIMEOUT = Duration.ofSeconds(Integer.getInteger("browser.timeout", 90));

    private final ChromeDriver driver;

    public Browser(String... chromiumArguments) {
        ChromeOptions options = new ChromeOptions()
                .addArguments(
                        "--headless",
                        // The browser exits when this pipe closes. The driver itself kills only Debian's start script.
                        "--remote-debugging-pipe",
                        "--disable-gpu",
                        "--disable-quic",
                        "--disable-component-update",
                        "--force-color-profile=srgb",
                        "--window-size=1440,1100")
                .addArguments(chromiumArguments);
        // The headless shell needs much less CPU time than the whole browser. Otherwise the driver chooses the browser,
        // because the driver in Ubuntu's snap can start no browser but its own.
        onPath("chromium-headless-shell", "chrome-headless-shell").ifPresent(options::setBinary);
        if (System.getProperty("user.name").equals("root")) {
            options.addArguments("--no-sandbox");
        }
        driver = new ChromeDriver(
                new ChromeDriverService.Builder()
                        .usingPort(Ports.free())
                        .usingDriverExecutable(onPath("chromedriver")
                                .orElseThrow(
                                        () -> new IllegalStateException("chromedriver is not on the PATH: install it")))
                        .build(),
                options);
        driver.executeCdpCommand("Page.addScriptToEvaluateOnNewDocument", Map.of("source", TIMERS));
        setColorScheme("light");
    }

    /**
     * Starts a browser with the screen of a reader of the documentation. The page is 1440 pixels wide, or as wide as
     * the system property {@code browser.width} says, such as 390 for a phone.
     */
    public static Browser ofReader() {
        Browser browser = new Browser();
        browser.resize(READER_WIDTH, 900);
        return browser;
    }

    /** Sets the size of the page in pixels, until {@link #reset}. */
    void resize(int width, int height) {
        driver.executeCdpCommand(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
    }

    /** Fires the timers that the page has set for this long from now, such as timeouts and the pauses of polls. */
    void skipWaiting(Duration time) {
        evaluate("skipWaiting(" + time.toMillis() + ")");
    }

    private static Optional<File> onPath(String... names) {
        return Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
                .flatMap(directory -> Stream.of(names).map(name -> new File(directory, name)))
                .filter(File::canExecute)
                .findFirst();
    }

    /** Loads the page afresh. */
    void open(URI console) {
        driver.get("about:blank");
        driver.get(console + "#map=" + ZOOM + "_0_0");
    }

    /**
     * Leaves the page, and discards what it has left in the browser: cookies, local storage, emulated settings and logged
     * errors. The next test can then use this browser, which is much quicker than starting a new one.
     */
    void reset(URI console) {
        driver.get("about:blank");
        driver.resetInputState();
        deleteCookies();
        driver.executeCdpCommand(
                "Storage.clearDataForOrigin",
                Map.of(
                        "origin",
                        console.getScheme() + "://" + console.getAuthority(),
                        "storageTypes",
                        "local_storage"));
        driver.executeCdpCommand("Emulation.clearDeviceMetricsOverride", Map.of());
        setTimeZone("");
        setColorScheme("light");
        driver.manage().logs().get(LogType.BROWSER);
    }

    /** Evaluates a JavaScript expression in the page. If its value is a promise, waits for the result. */
    String evaluate(String expression) {
        return String.valueOf(driver.executeScript("return " + expression));
    }

    /** Makes the page use a time zone, or the zone of the system if {@code zone} is empty. */
    void setTimeZone(String zone) {
        driver.executeCdpCommand("Emulation.setTimezoneOverride", Map.of("timezoneId", zone));
    }

    /** Makes the page use the color scheme {@code light} or {@code dark}. */
    void setColorScheme(String scheme) {
        driver.executeCdpCommand(
                "Emulation.setEmulatedMedia",
                Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
    }

    void deleteCookies() {
        driver.executeCdpCommand("Network.clearBrowserCookies", Map.of());
    }

    /** Follows a link. If the link differs from the current URL only in its fragment, the page is not reloaded. */
    public void follow(String link) {
        driver.get(link);
    }

    /** Opens a page, adds a frame with the given URL to it, and directs the following calls to that frame. */
    void openFramed(String page, String framed) {
        driver.get("about:blank");
        driver.get(page);
        Object frame = driver.executeScript("""
                const frame = document.createElement('iframe');
                Object.assign(frame, {src: arguments[0], width: 800, height: 500});
                document.body.append(frame);
                return new Promise((resolve) => (frame.onload = () => resolve(frame)));
                """, framed);
        driver.switchTo().frame((WebElement) frame);
    }

    /** Waits until the URL contains the text, and then reloads the page. */
    void reloadWith(String text) {
        hasUrlWith(text);
        driver.navigate().refresh();
    }

    void hasUrlWith(String text) {
        eventually(() -> assertThat(driver.getCurrentUrl()).contains(text));
    }

    void hasTitle(String title) {
        eventually(() -> assertThat(driver.getTitle()).isEqualTo(title));
    }

    void back() {
        driver.navigate().back();
    }

    /** Presses a button until its dialog is open. A click can miss while other parts of the view load and move it. */
    void pressForDialog(String within, String text) {
        eventually(() -> {
            if (!find("#dialog").isDisplayed()) {
                press(within, text);
            }
            assertThat(find("#dialog").isDisplayed()).as("the dialog is open").isTrue();
        });
    }

    /**
     * Clicks the button, label, option or summary whose text begins with {@code text}, inside the element that
     * {@code within} selects.
     */
    public void press(String within, String text) {
        By path = By.xpath(
                ".//*[self::button or self::label or self::option or self::summary][starts-with(normalize-space(), '"
                        + text + "')]");
        eventually(() -> {
            WebElement element = find(within).findElement(path);
            try {
                element.click();
            } catch (ElementClickInterceptedException e) {
                // On a phone, a form scrolls behind the map.
                driver.executeScript("arguments[0].scrollIntoView({block: 'end'})", element);
                throw e;
            }
        });
    }

    /** Clicks an element, also if the page replaces it meanwhile. */
    void click(String selector) {
        eventually(() -> find(selector).click());
    }

    /** Double-clicks an element. The driver's own double click becomes two single clicks if the machine is slow. */
    void doubleClick(String selector) {
        Rectangle box = find(selector).getRect();
        Point at = new Point(box.x + box.width / 2, box.y + box.height / 2);
        for (int count = 1; count <= 2; count++) {
            for (String type : List.of("mousePressed", "mouseReleased")) {
                driver.executeCdpCommand(
                        "Input.dispatchMouseEvent",
                        Map.of("type", type, "x", at.x, "y", at.y, "button", "left", "clickCount", count));
            }
        }
    }

    /** Answers a question of {@code confirm()} with OK. */
    void confirm() {
        driver.switchTo().alert().accept();
    }

    /** Replaces the content of an input field. */
    public void type(String selector, CharSequence... keys) {
        eventually(() -> {
            find(selector).clear();
            find(selector).sendKeys(keys);
        });
    }

    /** Cuts the content of an input field, and pastes it back. */
    void pasteAgain(String selector) {
        find(selector)
                .sendKeys(Keys.chord(Keys.CONTROL, "a"), Keys.chord(Keys.CONTROL, "x"), Keys.chord(Keys.CONTROL, "v"));
    }

    /** Drops files on the page by Chromium's own drag events, as from a file manager. */
    public void drop(Path... files) throws IOException {
        Point at = pixel(0, 0);
        List<String> paths = new ArrayList<>();
        for (Path file : files) {
            // Chromium refuses to read a path that has "..".
            paths.add(file.toRealPath().toString());
        }
        Map<String, Object> data = Map.of("items", List.of(), "files", paths, "dragOperationsMask", 1);
        for (String type : List.of("dragEnter", "dragOver", "drop")) {
            driver.executeCdpCommand(
                    "Input.dispatchDragEvent", Map.of("type", type, "x", at.x, "y", at.y, "data", data));
        }
    }

    /** Sends keys to the element that has the focus. */
    void keys(CharSequence... keys) {
        new Actions(driver).sendKeys(keys).perform();
    }

    /** Sends keys to the time slider of the map. */
    public void slide(CharSequence... keys) {
        find("#timeline [type=range]").sendKeys(keys);
    }

    void point(double lon, double lat) {
        Point at = pixel(lon, lat);
        // The mouse moves twice because OpenLayers ignores the first move after a click.
        new Actions(driver)
                .moveToLocation(at.x - 1, at.y)
                .moveToLocation(at.x, at.y)
                .perform();
    }

    void click(double lon, double lat) {
        point(lon, lat);
        new Actions(driver).click().perform();
    }

    void drag(double fromLon, double fromLat, double toLon, double toLat) {
        point(fromLon, fromLat);
        Point to = pixel(toLon, toLat);
        new Actions(driver).clickAndHold().moveToLocation(to.x, to.y).release().perform();
    }

    public void sees(String selector, String... texts) {
        eventually(() -> {
            String shown = text(selector);
            assertThat(texts).allSatisfy(each -> assertThat(shown).contains(each));
        });
    }

    /** Waits until the map shows this color at the position. */
    void sees(double lon, double lat, String rgb) {
        eventually(() -> assertThat(colorAt(lon, lat)).isEqualTo(rgb));
    }

    /** Waits until the map shows another color than this at the position. */
    void seesNo(double lon, double lat, String rgb) {
        eventually(() -> assertThat(colorAt(lon, lat)).isNotEqualTo(rgb));
    }

    private String colorAt(double lon, double lat) throws IOException {
        Point at = pixel(lon, lat);
        // Only this pixel is captured, because encoding and decoding the whole window is slow.
        Map<String, Object> clip = Map.of("x", at.x, "y", at.y, "width", 1, "height", 1, "scale", 1);
        Object png = driver.executeCdpCommand("Page.captureScreenshot", Map.of("clip", clip))
                .get("data");
        BufferedImage pixel =
                ImageIO.read(new ByteArrayInputStream(OutputType.BYTES.convertFromBase64Png(String.valueOf(png))));
        return "#%06x".formatted(pixel.getRGB(0, 0) & 0xFFFFFF);
    }

    /** Waits until any pixel of the map has this color. */
    public void seesOnMap(String rgb) {
        eventually(() -> {
            BufferedImage map =
                    ImageIO.read(new ByteArrayInputStream(find("#map").getScreenshotAs(OutputType.BYTES)));
            int[] pixels = map.getRGB(0, 0, map.getWidth(), map.getHeight(), null, 0, map.getWidth());
            int wanted = Integer.decode(rgb);
            assertThat(IntStream.of(pixels).anyMatch(pixel -> (pixel & 0xFFFFFF) == wanted))
                    .as("the map has the color %s", rgb)
                    .isTrue();
        });
    }

    /** Waits until the map has markers for these entities, inside the view and not behind a card or a control. */
    public void seesMarkers(String... ids) {
        seesInView("(await load('map/things.js')).thingsInView().get(id)?.to", ids);
    }

    /** Waits until the centers of these entities of the world model are in view, as {@link #seesMarkers} defines it. */
    public void seesPlaces(String... ids) {
        seesInView(
                "ol.extent.getCenter(geoJson.readGeometry((await (await load('common/api.js')).getEntity(id)).geometry)"
                        + ".getExtent())",
                ids);
    }

    /** @param coordinateOfId a JavaScript expression for the map coordinates of the entity {@code id} */
    private void seesInView(String coordinateOfId, String... ids) {
        String idsOutOfView = """
                const load = (module) => import(new URL(module, document.querySelector('[type=module]').src));
                return load('map/map.js').then(async ({ map, geoJson }) => {
                    const [element, missing] = [map.getViewport(), []];
                    element.scrollIntoView({ block: 'nearest' });
                    for (const id of arguments[0]) {
                        const coordinate = %s;
                        const [x, y] = (coordinate && map.getPixelFromCoordinate(coordinate)) ?? [-1, -1];
                        const { left, top } = element.getBoundingClientRect();
                        const topmost = document.elementFromPoint(left + x, top + y);
                        if (!element.contains(topmost) || topmost.closest('.ol-control')) missing.push(id);
                    }
                    return missing.join(' ');
                });
                """.formatted(coordinateOfId);
        eventually(() -> assertThat(String.valueOf(driver.executeScript(idsOutOfView, List.of(ids))))
                .as("the entities that are not in view")
                .isEmpty());
    }

    /** Makes the browser save its downloads in a directory. */
    public void downloadTo(Path directory) {
        driver.executeCdpCommand(
                "Browser.setDownloadBehavior", Map.of("behavior", "allow", "downloadPath", directory.toString()));
    }

    /** Waits until a download is complete, and returns its lines without the byte order mark. */
    public List<String> downloaded(Path file) throws IOException {
        eventually(() -> assertThat(file).isNotEmptyFile());
        return Files.readString(file).replace("\uFEFF", "").lines().toList();
    }

    /** Saves the page as {@code target/screenshots/WIDTH/NAME.png}, once the map has drawn its tiles. */
    public void photograph(String name) throws IOException {
        evaluate("""
                import(new URL('map/map.js', document.querySelector('[type=module]').src))
                    .then(({ map }) => new Promise((done) => (map.once('rendercomplete', () => done()), map.render())))
                """);
        Path directory = Files.createDirectories(Path.of("target/screenshots/" + READER_WIDTH));
        Files.write(directory.resolve(name + ".png"), driver.getScreenshotAs(OutputType.BYTES));
    }

    /** Waits until the map paints a label that begins with the text. */
    void seesLabel(String text) {
        eventually(() -> assertThat(labels().keySet()).anyMatch(label -> label.startsWith(text)));
    }

    /** Returns the texts beside the markers of the next frame, each with its pixels below the middle of the map. */
    Map<String, Double> labels() {
        String labelsOfNextFrame = """
                const [labels, context] = [[], document.querySelector('canvas.things').getContext('2d')];
                context.fillText = (label, _, y) => labels.push(`${y - context.canvas.height / 2} ${label}`);
                const main = document.querySelector('[type=module]').src;
                const { repaint } = await import(new URL('map/markers.js', main));
                repaint();
                await new Promise(requestAnimationFrame);
                delete context.fillText;
                return labels.join('\\n');
                """;
        return evaluate("(async () => {" + labelsOfNextFrame + "})()")
                .lines()
                .map(line -> line.split(" ", 2))
                .collect(Collectors.toMap(parts -> parts[1], parts -> Double.valueOf(parts[0]), (first, _) -> first));
    }

    public String text(String selector) {
        return find(selector).getText();
    }

    public WebElement find(String selector) {
        return driver.findElement(By.cssSelector(selector));
    }

    /** Returns the URLs of all resources that the page has loaded. */
    List<String> requests() {
        return List.of(String.valueOf(driver.executeScript(
                        "return performance.getEntriesByType('resource').map(each => each.name).join(' ')"))
                .split(" ", -1));
    }

    /** Returns the errors that the browser has logged since the previous call. */
    public List<String> errors() {
        return driver.manage().logs().get(LogType.BROWSER).getAll().stream()
                .filter(entry -> entry.getLevel().equals(Level.SEVERE))
                .map(LogEntry::getMessage)
                // A request for the progress of an import can arrive just after the import has deleted the upload.
                .filter(message -> !message.matches("\\S+/api/uploads/[\\w-]+ - .* 404 .*"))
                .toList();
    }

    /** Returns the {@link #errors} other than the failures of requests, which {@link ApiFaults} causes on purpose. */
    List<String> scriptErrors() {
        return errors().stream()
                .filter(message -> !message.contains("Failed to load resource"))
                .toList();
    }

    private Point pixel(double lon, double lat) {
        Rectangle map = find("#map").getRect();
        return new Point((int) (map.x + map.width / 2.0 + lon * PIXELS_PER_DEGREE), (int)
                (map.y + map.height / 2.0 - lat * PIXELS_PER_DEGREE));
    }

    /** Repeats a step until its assertions hold. */
    void eventually(ThrowingRunnable step) {
        try {
            await().pollInSameThread()
                    .pollDelay(Duration.ZERO)
                    .atMost(TIMEOUT)
                    .ignoreExceptionsInstanceOf(WebDriverException.class)
                    .untilAsserted(step);
        } catch (ConditionTimeoutException e) {
            System.err.println("The page shows:\n" + text("body") + "\nThe browser has logged: " + errors());
            throw e;
        }
    }

    @Override
    public void close() {
        driver.quit();
    }
}
