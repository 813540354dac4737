using Rum.Core;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;

namespace Rum.Transport.Tests.Keys;

/// <summary>A keystream that is computed ahead changes nothing on the wire.</summary>
public sealed unsafe class KeystreamTests
{
    /// <summary>One end has it and the other doesn't, while keys and lengths change and frames are lost.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void It_is_used_for_the_frame_that_it_was_made_for_and_no_other(bool sending)
    {
        var random = new Random(1);
        FrameKey[] senders = [Key(1, initiated: true), Key(2, initiated: true)],
            receivers = [Key(1, initiated: false), Key(2, initiated: false)];
        using var ahead = new Keystream(sending);
        byte* page = stackalloc byte[Layout.PageSize],
            wire = stackalloc byte[Layout.PageSize];
        Needs.Cpu("avx2", "vaes", "vpclmulqdq");
        Assert.True(senders[0].TryWriteKeystream(true, 1, wire));
        for (int i = 0, key = 0; i < 20_000; i++)
        {
            // Mostly where both keys are at the same packet number.
            if (
                random.Next(
                    senders[0].Sent == senders[1].Sent ? 2
                    : senders[key].Sent > senders[1 - key].Sent ? 8
                    : 100
                ) == 0
            )
                key = 1 - key;
            FrameHeader header;
            FrameCodec.Start(&header, FrameType.Write);
            header.Length = (ushort)(random.Next(20) == 0 ? 1 + random.Next(Layout.PageSize) : Layout.PageSize);
            page[random.Next(Layout.PageSize)]++;
            if (random.Next(10) > 0)
                ahead.Prepare();
            if (random.Next(20) == 0)
                ahead.Erase();
            senders[key].Seal(&header, page, wire, sending ? ahead : null, SealDefect.None);
            if (random.Next(20) == 0)
                continue;
            bool altered = random.Next(20) == 0;
            if (altered)
                wire[random.Next(header.Length)]++;
            Assert.Equal(
                altered ? SealFault.Broken : SealFault.None,
                receivers[key].Open(&header, wire, wire, sending ? null : ahead, SealDefect.None)
            );
            Assert.Equal(
                !altered,
                new Span<byte>(page, header.Length).SequenceEqual(new Span<byte>(wire, header.Length))
            );
        }

        for (ulong number = 1; number <= 6; number++)
        {
            ahead.Prepare();
            Assert.Equal(number > 4, ahead.Take(senders[0], number, Layout.PageSize) != null);
        }
    }

    private static FrameKey Key(byte secret, bool initiated)
    {
        using var noise = new Noise([secret], default);
        return new FrameKey(noise, 1, 1, initiated, default, 0) { Root = 0 };
    }
}
