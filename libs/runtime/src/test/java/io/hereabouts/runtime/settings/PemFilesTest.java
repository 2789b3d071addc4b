package io.hereabouts.runtime.settings;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.X509KeyManager;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.PKCS8Generator;
import org.bouncycastle.openssl.jcajce.JcaMiscPEMGenerator;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.openssl.jcajce.JceOpenSSLPKCS8EncryptorBuilder;
import org.bouncycastle.openssl.jcajce.JcePEMEncryptorBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemObjectGenerator;
import org.bouncycastle.util.io.pem.PemWriter;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PemFilesTest {

    private static Map<String, KeyPair> pairs;

    private final Path directory;

    PemFilesTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @BeforeAll
    static void generateKeys() throws Exception {
        pairs = Map.of(
                "RSA", generate("RSA", 1024),
                "other RSA", generate("RSA", 1024),
                "EC", generate("EC", 256),
                "other EC", generate("EC", 256),
                "P-384", generate("EC", 384),
                "Ed25519", generate("Ed25519", 255));
    }

    private static KeyPair generate(String algorithm, int bits) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
        generator.initialize(bits);
        return generator.generateKeyPair();
    }

    private static KeyPair pair(String name) {
        return Objects.requireNonNull(pairs.get(name));
    }

    private static String certificate(String subject, String issuer, String key) throws Exception {
        Date day = Date.from(Instant.EPOCH);
        var builder = new JcaX509v3CertificateBuilder(
                new X500Name("CN=" + issuer),
                BigInteger.ONE,
                day,
                day,
                new X500Name("CN=" + subject),
                pair(key).getPublic());
        var signer = new JcaContentSignerBuilder("SHA256withRSA")
                .build(pair("other RSA").getPrivate());
        return pem(new PemObject("CERTIFICATE", builder.build(signer).getEncoded()));
    }

    private static String pem(PemObjectGenerator block) throws IOException {
        var text = new StringWriter();
        try (var writer = new PemWriter(text)) {
            writer.writeObject(block);
        }
        return text.toString().replace("\r", "");
    }

    private static String key(String name, String format) throws IOException {
        PrivateKeyInfo key = PrivateKeyInfo.getInstance(pair(name).getPrivate().getEncoded());
        return switch (format) {
            case "PKCS #1" ->
                pem(new PemObject("RSA PRIVATE KEY", key.getPrivateKey().getOctets()));
            // This is the output of 'openssl ecparam -genkey'.
            case "SEC 1" -> {
                var curve = key.getPrivateKeyAlgorithm().getParameters().toASN1Primitive();
                BigInteger secret =
                        ECPrivateKey.getInstance(key.parsePrivateKey()).getKey();
                yield pem(new PemObject("EC PARAMETERS", curve.getEncoded()))
                        + pem(new PemObject("EC PRIVATE KEY", new ECPrivateKey(256, secret, curve).getEncoded()));
            }
            default -> pem(new PemObject("PRIVATE KEY", key.getEncoded()));
        };
    }

    /** Returns the subjects of the chain that a peer would get. */
    private List<String> presented(String certificates, String key) throws IOException {
        var manager = (X509KeyManager) PemFiles.identity(
                        "--cert",
                        Files.writeString(directory.resolve("cert.pem"), certificates),
                        "--key",
                        Files.writeString(directory.resolve("key.pem"), key))
                .getKeyManagers()[0];
        return Stream.of(manager.getCertificateChain("key"))
                .map(X509Certificate::getSubjectX500Principal)
                .map(Object::toString)
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"RSA, PKCS #8", "RSA, PKCS #1", "EC, PKCS #8", "EC, SEC 1", "P-384, PKCS #8", "Ed25519, PKCS #8"})
    void shouldReadAFullChainAndItsKeyFromTwoFilesOrOne(String name, String format) throws Exception {
        String chain = certificate("edge", "issuer", name) + certificate("issuer", "root", "other EC");
        String combined = key(name, format) + chain + pem(new PemObject("DH PARAMETERS", new byte[] {0x30, 0}));

        assertThat(presented(chain, key(name, format))).containsExactly("CN=edge", "CN=issuer");
        assertThat(presented(combined, combined)).containsExactly("CN=edge", "CN=issuer");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "\r\n", "\n\uFEFF", "\n\n  ", "\nBag Attributes\n    localKeyID: 01\nsubject=CN=a\n"})
    void shouldFindEachBlockOfJoinedFiles(String between) throws Exception {
        String joined = String.join(
                between,
                certificate("edge", "issuer", "EC").strip(),
                certificate("issuer", "root", "RSA").strip(),
                key("EC", "PKCS #8").strip());

        assertThat(presented(joined, joined)).containsExactly("CN=edge", "CN=issuer");
    }

    @ParameterizedTest
    @ValueSource(strings = {"(?m)^(?=-----BEGIN)", "(?m)^"})
    void shouldSkipAnAuthorityThatIsCommentedOut(String commented) throws Exception {
        String disabled = certificate("old", "old", "EC").replaceAll(commented, "# ");
        Path file = Files.writeString(directory.resolve("ca.pem"), disabled + certificate("root", "root", "RSA"));

        assertThat(PemFiles.certificates(Files.readAllBytes(file)))
                .extracting(each -> each.getSubjectX500Principal().getName())
                .containsExactly("CN=root");
    }

    @Test
    void shouldNotRepeatAKeyThatIsGivenInPlaceOfItsPath() throws Exception {
        Path content = Path.of(key("EC", "PKCS #8").replaceAll("\\R", " "));
        Path chain = Files.writeString(directory.resolve("chain.pem"), certificate("edge", "edge", "EC"));

        assertThatThrownBy(() -> PemFiles.identity("--cert", chain, "--key", content))
                .hasMessage("--key has the content of a PEM file, expected its path")
                .hasNoCause();
    }

    @Test
    void shouldOrderTheChainAndPresentEachCertificateOnce() throws Exception {
        String own = certificate("edge", "issuer", "EC");
        String all = certificate("root", "root", "other RSA") + own + own + certificate("issuer", "root", "RSA");

        assertThat(presented(all, key("EC", "SEC 1"))).containsExactly("CN=edge", "CN=issuer", "CN=root");
    }

    @ParameterizedTest
    @CsvSource({"RSA, other RSA", "EC, other EC", "EC, P-384", "P-384, EC", "EC, RSA", "RSA, EC", "EC, Ed25519"})
    void shouldRefuseTheKeyOfAnotherCertificate(String certified, String given) {
        assertThatThrownBy(() -> presented(certificate("edge", "edge", certified), key(given, "PKCS #8")))
                .hasMessage("--key " + directory.resolve("key.pem")
                        + ": has a private key that does not match the certificate of CN=edge");
    }

    @Test
    void shouldRefuseTheKeyOfTheIssuer() {
        assertThatThrownBy(() -> presented(
                        certificate("edge", "root", "EC") + certificate("root", "root", "RSA"), key("RSA", "PKCS #1")))
                .hasMessageEndingWith("does not match the certificate of CN=edge");
    }

    @Test
    void shouldNameTheFileThatIsWrongOrHalfWritten() throws Exception {
        String cert = certificate("edge", "edge", "EC");
        String key = key("EC", "PKCS #8");

        assertThatThrownBy(() -> presented(key, key)).hasMessageContaining("cert.pem: has no certificate");
        assertThatThrownBy(() -> presented(cert, cert)).hasMessageContaining("key.pem: has no private key");
        assertThatThrownBy(() -> presented(cert + cert.substring(0, 99), key))
                .hasMessageContaining("cert.pem: is not a valid PEM file");
        assertThatThrownBy(() -> presented(cert.replace("-\nM", "-\n?"), key))
                .hasMessageContaining("cert.pem: is not a valid PEM file");
        assertThatThrownBy(() -> presented(cert, key.substring(0, 60)))
                .hasMessageContaining("key.pem: has no valid private key");
        assertThatThrownBy(() -> presented(cert, key.replace("PRIVATE", "RSA PRIVATE")))
                .hasMessageContaining("key.pem: has no valid private key");
    }

    @Test
    void shouldDecryptAKeyOnlyWithItsPassword() throws Exception {
        var key = pair("RSA").getPrivate();
        var provider = new BouncyCastleProvider();
        char[] password = "secret".toCharArray();
        var pkcs8 = new JceOpenSSLPKCS8EncryptorBuilder(PKCS8Generator.AES_256_CBC)
                .setProvider(provider)
                .setPassword(password);
        var traditional = new JcePEMEncryptorBuilder("AES-256-CBC").setProvider(provider);

        for (PemObjectGenerator block : List.of(
                new JcaPKCS8Generator(key, pkcs8.build()), new JcaMiscPEMGenerator(key, traditional.build(password)))) {
            byte[] file = pem(block).getBytes(UTF_8);

            assertThat(PemFiles.privateKey(file, "secret")).isEqualTo(key);
            assertThatThrownBy(() -> PemFiles.privateKey(file, "")).hasMessageContaining("no password is given");
            assertThatThrownBy(() -> PemFiles.privateKey(file, "wrong")).hasMessageContaining("does not decrypt");
        }
    }
}
