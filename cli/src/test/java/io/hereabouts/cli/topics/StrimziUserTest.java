package io.hereabouts.cli.topics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.topics.KafkaPlan.Acl;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.List;
import org.junit.jupiter.api.Test;

class StrimziUserTest {

    private static final List<Acl> ACLS = KafkaPlan.ofInstallation(
                    TopicCatalogue.withPartitions(1), List.of(), "unused", List.of("123"), List.of())
            .acls();

    @Test
    void shouldDeclareEveryAclInStrimzisTerms() throws Exception {
        JsonNode user = parse("User:hereabouts");

        assertThat(user.at("/metadata/labels/strimzi.io~1cluster").asText()).isEqualTo("my-cluster");
        assertThat(user.at("/spec/authentication/type").asText()).isEqualTo("scram-sha-512");
        assertThat(user.at("/spec/authorization/acls"))
                .hasSameSizeAs(ACLS)
                .map(acl -> acl.toString().replace('"', '\''))
                .contains(
                        "{'resource':{'type':'transactionalId','name':'hereabouts.','patternType':'prefix'},"
                                + "'operations':['Write','Describe']}",
                        "{'resource':{'type':'cluster'},'operations':['Describe','DescribeConfigs']}",
                        "{'resource':{'type':'topic','name':'123','patternType':'literal'},"
                                + "'operations':['Write','Describe','DescribeConfigs']}");
    }

    @Test
    void shouldGiveACertificateToAPrincipalWithACommonName() throws Exception {
        JsonNode user = parse("User:CN=fleet");

        assertThat(user.at("/metadata/name").asText()).isEqualTo("fleet");
        assertThat(user.at("/spec/authentication/type").asText()).isEqualTo("tls");
    }

    @Test
    void shouldRefuseNamesThatKubernetesDoesNotAllow() {
        assertThatThrownBy(() -> parse("User:Fleet_1")).isInstanceOf(InputException.class);
        assertThatThrownBy(() -> StrimziUser.yaml("My Cluster", "User:a", ACLS)).isInstanceOf(InputException.class);
    }

    private static JsonNode parse(String principal) throws Exception {
        return new YAMLMapper().readTree(String.join("\n", StrimziUser.yaml("my-cluster", principal, ACLS)));
    }
}
