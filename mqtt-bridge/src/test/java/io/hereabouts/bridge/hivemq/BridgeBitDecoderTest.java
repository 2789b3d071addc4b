package io.hereabouts.bridge.hivemq;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BridgeBitDecoderTest {

    @ParameterizedTest
    @CsvSource({
        "100c00044d515454840200000000, 100c00044d515454040200000000",
        "108080800100064d514973647083, 108080800100064d514973647003",
        "100c00044d515454040200000000, 100c00044d515454040200000000",
        "100c00044d515454850200000000, 100c00044d515454850200000000",
        "10ffffffffffffffffffffffffff, 10ffffffffffffffffffffffffff",
        "c0, c0"
    })
    void shouldClearTheBitOnlyInAConnectOfMqtt3ThatArrivesByteByByte(String sent, String passedOn) {
        EmbeddedChannel channel = new EmbeddedChannel(new BridgeBitDecoder());

        for (byte each : HexFormat.of().parseHex(sent)) {
            channel.writeInbound(Unpooled.buffer().writeByte(each));
        }

        assertThat(ByteBufUtil.hexDump(channel.<ByteBuf>readInbound())).isEqualTo(passedOn);
        assertThat(channel.hasAttr(BridgeBitDecoder.IS_BRIDGE)).isEqualTo(!sent.equals(passedOn));
    }
}
