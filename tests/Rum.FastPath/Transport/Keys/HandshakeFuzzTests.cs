using System.IO.Pipelines;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;
using Rum.Tests.Simulated;

namespace Rum.Transport.Tests.Keys;

/// <summary>No damaged message of a handshake is taken, and none throws.</summary>
[Trait("kind", "fuzz")]
public sealed class HandshakeFuzzTests
{
    [Fact]
    public unsafe void Damaged_initiations_and_responses_give_no_key()
    {
        var random = new Random(Fuzz.Seed(1));
        using var network = new SimulatedNetwork(1);
        SimulatedDriver silo = network.CreateEndpoint(),
            program = network.CreateEndpoint();
        using KeyTable siloKeys = new(),
            programKeys = new();
        var draws = new HandshakeRandom(TestKeys.Root, random.NextBytes);
        using var initiator = new HandshakeInitiator(
            program,
            new(TestKeys.Tenant, SealRule.Require),
            programKeys,
            draws
        );
        using var responder = new HandshakeResponder(
            silo,
            new(TestKeys.Root, SealRule.Require),
            siloKeys,
            new(draws, new() { AnswersAside = false })
        );
        for (int round = 0; round < 200; round++)
        {
            initiator.Initiate(silo.Address, network.NowNs);
            byte[] initiation = Next(silo).Payload;
            for (int i = 0; i < 100; i++)
                if (Fuzz.Mutate(initiation, random) is { Length: HandshakeFrames.InitiationBytes } bad)
                    Assert.Equal(SealFault.WrongKey, responder.Accept(program.Address, bad, network.NowNs));
            Assert.Equal(SealFault.None, responder.Accept(program.Address, initiation, network.NowNs));
            responder.SendResponses(network.NowNs);
            (uint number, byte[] response) = Next(program);
            bool intact = round % 10 == 0;
            Assert.Equal(
                intact ? SealFault.None : SealFault.WrongKey,
                initiator.Complete(number, intact ? response : Fuzz.Mutate(response, random), network.NowNs, out _)
            );
        }

        (uint Number, byte[] Payload) Next(SimulatedDriver at)
        {
            var rx = new RxFrame[1];
            network.AdvanceTo(network.NowNs + 1_000_000);
            at.Release();
            Assert.Equal(1, at.Receive(rx));
            return (((FrameHeader*)rx[0].Header)->Slot, [.. new Span<byte>(rx[0].Payload, rx[0].PayloadLength)]);
        }
    }

    [Fact]
    public async Task A_damaged_or_replayed_exchange_vouches_for_no_certificate()
    {
        var random = new Random(Fuzz.Seed(2));
        var recorded = new List<byte[]>();
        Assert.True(
            await ExchangeAsync(
                (_, message) =>
                {
                    recorded.Add(message);
                    return message;
                }
            )
        );
        Assert.False(await ExchangeAsync((number, _) => recorded[number]));
        for (int i = 0; i < 1500; i++)
        {
            Assert.False(
                await ExchangeAsync(
                    (number, message) =>
                    {
                        byte[] bad;
                        do bad = Fuzz.Mutate(message, random);
                        while (bad.Length < message.Length);
                        return number == i % 3 ? bad : message;
                    }
                )
            );
        }
    }

    /// <summary>
    /// Whether the silo accepts its peer, where each of the three messages passes through a function.
    /// </summary>
    private static async Task<bool> ExchangeAsync(Func<int, byte[], byte[]> pass)
    {
        Pipe there = new(),
            back = new();
        int number = 0;
        async Task<bool> RunAsync(Pipe input, Pipe output, Func<Stream, Task<VouchedPeer?>> side)
        {
            try
            {
                return await side(
                    new End(input.Reader.AsStream(), output.Writer.AsStream(), message => pass(number++, message))
                )
                    is not null;
            }
            catch (EndOfStreamException)
            {
                return false;
            }
            finally
            {
                await output.Writer.CompleteAsync();
            }
        }
        bool[] accepted = await Task.WhenAll(
            RunAsync(there, back, static end =>
                CertificateExchange.RespondAsync(end, TestKeys.Root, new byte[32], default)
            ),
            RunAsync(back, there, static end =>
                CertificateExchange.InitiateAsync(end, TestKeys.Tenant, new byte[32], default)
            )
        );
        return accepted[0];
    }

    private sealed class End(Stream input, Stream output, Func<byte[], byte[]> pass) : MemoryStream
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken) =>
            input.ReadAsync(buffer, cancellationToken);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken) =>
            output.WriteAsync(pass(buffer.ToArray()), cancellationToken);
    }
}
