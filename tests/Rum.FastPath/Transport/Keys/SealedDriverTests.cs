using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;
using Rum.Tests.Simulated;
using Rum.Transport.Tests.Conformance;

namespace Rum.Transport.Tests.Keys;

/// <summary>What a silo with keys takes, and from whom; in one thread and in the time of a simulated network.</summary>
public sealed unsafe partial class SealedDriverTests : IDisposable
{
    private const long Second = 1_000_000_000;

    private readonly SimulatedNetwork _network = new(1);
    private readonly SimulatedDriver _place;
    private readonly SealedDriver _silo;
    private readonly List<SimulatedEvent> _sent = [];
    private readonly RxFrame[] _rx = new RxFrame[64];

    public SealedDriverTests()
    {
        _network.Trace = happened =>
        {
            if (happened.Kind == SimulatedEventKind.Sent)
                _sent.Add(happened);
        };
        _place = _network.CreateEndpoint();
        _silo = Silo(SealRule.Require);
    }

    public void Dispose() => _network.Dispose();

    [Fact]
    public void The_first_frame_waits_for_the_key_and_arrives()
    {
        SealedDriver program = Program(TestKeys.Tenant);
        Send(program, FrameType.Read, 1);
        Assert.Equal([1u], Received(program, _silo));
        Assert.Equal((1, 1), (program.Seals.Handshakes, _silo.Seals.Handshakes));
    }

    [Fact]
    public void A_client_without_a_key_gets_no_answer_and_one_with_a_wrong_key_only_a_refusal()
    {
        SimulatedDriver stranger = _network.CreateEndpoint();
        Send(stranger, FrameType.Read, 1);
        Assert.Empty(Received(stranger, _silo));
        Assert.DoesNotContain(_sent, happened => happened.From == _place.Number);
        SealedDriver other = Program(TestKeys.OtherRoot);
        Send(other, FrameType.Read, 1);
        Assert.Empty(Received(other, _silo));
        Assert.Equal((1, 1), (_silo.Seals.Refused[(int)SealFault.Plain], _silo.Seals.Refused[(int)SealFault.WrongKey]));
        Assert.Equal(FrameHeader.Size, Assert.Single(_sent, happened => happened.From == _place.Number).Bytes);
    }

    /// <summary>A cluster gets keys while it runs: the same sockets, the same programs.</summary>
    [Fact]
    public void What_becomes_of_strangers_can_change_while_a_silo_runs()
    {
        var policy = new SealPolicy(TestKeys.Root, SealRule.None);
        var silo = new SealedDriver(
            _place,
            TestKeys.Root,
            new SealedDriverOptions
            {
                Answers = true,
                AnswersAside = false,
                Policy = policy,
                ClockNs = () => _network.NowNs,
            }
        );
        SealedDriver program = Program(TestKeys.Tenant);
        SimulatedDriver stranger = _network.CreateEndpoint();
        foreach (
            (SealRule rule, uint[] taken) in new[]
            {
                (SealRule.None, new[] { 1u, 2u }),
                (SealRule.Accept, [1u, 2u]),
                (SealRule.Require, [1u]),
                (SealRule.Accept, [1u, 2u]),
            }
        )
        {
            policy.Rule = rule;
            Send(program, FrameType.Read, 1);
            Send(stranger, FrameType.Read, 2);
            Assert.Equal(taken, Received(program, silo).Order());
        }
        Assert.Equal((3, 1), (silo.Seals.PlainFrames, silo.Seals.Refused[(int)SealFault.Plain]));
    }

    /// <summary>
    /// All silos take a new root key before one of them uses it; old programs and new ones are served meanwhile.
    /// </summary>
    [Fact]
    public void A_new_root_key_is_taken_at_once_and_used_when_all_have_read_it()
    {
        string path = Path.GetTempFileName(),
            old = "root " + new string('1', 64),
            young = "root " + new string('2', 64);
        try
        {
            File.WriteAllText(path, $"{old}\n");
            ClusterKeys before = ClusterKeys.Read(path);
            File.WriteAllText(path, $"{old}\n{young}\n");
            ClusterKeys both = ClusterKeys.Read(path);
            Assert.True(before.Card.SequenceEqual(both.Card), "it speaks by a key that others don't know yet");
            Span<byte> secret = stackalloc byte[32];
            Assert.True(both.TryFind(TestKeys.Read(young).Card, secret));
            Assert.False(before.TryFind(TestKeys.Read(young).Card, secret));
            File.SetLastWriteTimeUtc(path, DateTime.UtcNow - ClusterKeys.SettlesAfter);
            Assert.True(TestKeys.Read(young).Card.SequenceEqual(ClusterKeys.Read(path).Card));
        }
        finally
        {
            File.Delete(path);
        }
    }

    [Fact]
    public void A_retired_root_key_is_refused_from_the_next_frame_on()
    {
        string old = "root " + new string('1', 64),
            young = "root " + new string('2', 64);
        var policy = new SealPolicy(TestKeys.Read($"{old}\n{young}"), SealRule.Require);
        var silo = new SealedDriver(
            _place,
            policy.Keys,
            new SealedDriverOptions
            {
                Answers = true,
                AnswersAside = false,
                Policy = policy,
            }
        );
        SealedDriver before = Program(TestKeys.Read(TestKeys.Read(old).OfTenantNamed("web"))),
            after = Program(TestKeys.Read(TestKeys.Read(young).OfTenantNamed("web")));
        foreach (uint[] taken in new uint[][] { [1, 2], [2], [2] })
        {
            Send(before, FrameType.Read, 1);
            Send(after, FrameType.Read, 2);
            Assert.Equal(taken, Received(before, silo, after).Order());
            policy.Keys = TestKeys.Read(young);
        }
    }

    [Fact]
    public void A_listener_sees_headers_and_no_contents()
    {
        SealedDriver program = Program(TestKeys.Tenant);
        Send(program, FrameType.Read, 1);
        Received(program, _silo);
        var seen = new HashSet<string>();
        fixed (byte* zeros = Frame(FrameType.Write, 2, 1024))
        {
            for (int i = 0; i < 10; i++)
                program.Send([
                    new TxFrame
                    {
                        Peer = _place.Address,
                        Header = zeros,
                        Payload = zeros + FrameHeader.Size,
                        PayloadLength = 1024,
                    },
                ]);
        }
        _network.AdvanceTo(_network.NowNs + Second);
        foreach (RxFrame frame in _rx.AsSpan(0, _place.Receive(_rx)))
        {
            Assert.Equal(2u, ((FrameHeader*)frame.Header)->Counter);
            seen.UnionWith(
                new Span<byte>(frame.Payload, frame.PayloadLength)
                    .ToArray()
                    .Chunk(16)
                    .Select(block => Convert.ToHexString(block))
            );
        }
        // Of equal blocks in equal pages no two look alike.
        Assert.Equal(10 * 1024 / 16, seen.Count);
    }

    [Fact]
    public void Frame_keys_are_forgotten_after_five_minutes()
    {
        SealedDriver program = Program(TestKeys.Tenant);
        Send(program, FrameType.Read, 1);
        Received(program, _silo);
        byte[] recorded = program.SealAside(_place.Address, Frame(FrameType.Read, 2));
        _network.AdvanceTo(_network.NowNs + (301 * Second));
        _network.Inject(1, 0, recorded);
        // Not even the silo, which has the root key, can open it.
        Assert.Empty(Received(_silo, _silo));
        Assert.Equal(1, _silo.Seals.Refused[(int)SealFault.UnknownKey]);
    }

    [Fact]
    public void Nobody_is_sent_more_than_he_sent()
    {
        SealedDriver program = Program(TestKeys.Tenant);
        Send(program, FrameType.Read, 1);
        Received(program, _silo);
        SimulatedEvent first = _sent[0],
            second = _sent.First(happened => happened.From == _place.Number);
        Assert.True(second.Bytes <= first.Bytes, $"{second.Bytes} bytes for {first.Bytes}");
        // The same with a key that nobody knows.
        _sent.Clear();
        SimulatedDriver stranger = _network.CreateEndpoint();
        Send(stranger, FrameType.Read, 1, header => header->Flags = FrameFlags.Encrypted);
        Received(_silo, _silo);
        Assert.Equal([FrameHeader.Size, FrameHeader.Size], _sent.Select(happened => happened.Bytes));
    }

    [Theory]
    [InlineData(SealDefect.None, 1)]
    [InlineData(SealDefect.TakesReplays, 3)]
    internal void A_frame_that_comes_again_is_taken_once(SealDefect defect, int taken)
    {
        SealedDriver silo = defect == SealDefect.None ? _silo : Silo(SealRule.Require, defect),
            program = Program(TestKeys.Tenant);
        Send(program, FrameType.Read, 1);
        Received(program, silo);
        _network.SetLink(1, 0, new LinkSettings { Duplication = 1 });
        Send(program, FrameType.Read, 2);
        byte[] recorded = program.SealAside(_place.Address, Frame(FrameType.Read, 3));
        Assert.Equal(defect == SealDefect.None ? [2u] : [2u, 2u], Received(program, silo));
        for (int i = 0; i < 3; i++)
            _network.Inject(2, 0, recorded);
        Assert.Equal(Enumerable.Repeat(3u, taken), Received(program, silo));
    }

    [Fact]
    public void An_altered_frame_is_not_taken_whichever_byte_it_is()
    {
        SealedDriver program = Program(TestKeys.Tenant);
        Send(program, FrameType.Read, 1);
        Received(program, _silo);
        for (int at = 0; at < FrameHeader.Size + 40; at++)
        {
            byte[] altered = program.SealAside(_place.Address, Frame(FrameType.Control, 2, 40));
            altered[at] ^= 0x10;
            _network.Inject(1, 0, altered);
            Assert.Empty(Received(program, _silo));
        }
    }

    [Fact]
    public void A_silo_that_was_started_anew_is_found_at_the_next_frame()
    {
        SealedDriver program = Program(TestKeys.Tenant);
        Send(program, FrameType.Read, 1);
        Received(program, _silo);
        SealedDriver anew = Silo(SealRule.Require);
        Send(program, FrameType.Read, 2);
        Assert.Empty(Received(program, anew));
        Send(program, FrameType.Read, 2);
        Assert.Equal([2u], Received(program, anew));
    }

    [Fact]
    public void Keys_are_renewed_while_frames_go_on_and_one_that_rested_is_made_anew()
    {
        SealedDriver program = Program(TestKeys.Tenant);
        for (uint i = 1; i <= 400; i++)
        {
            Send(program, FrameType.Read, i);
            Assert.Equal([i], Received(program, _silo));
            Send(_silo, FrameType.ReadAnswer, i, to: 1);
            Assert.Equal([i], Received(_silo, program));
            _network.AdvanceTo(_network.NowNs + Second);
        }
        Assert.Equal(4, program.Seals.Handshakes);
        _network.AdvanceTo(_network.NowNs + (3600 * Second));
        Send(program, FrameType.Read, 500);
        Assert.Equal([500u], Received(program, _silo));
    }

    [Fact]
    public void Programs_may_not_speak_as_silos_do()
    {
        SealedDriver program = Program(TestKeys.Tenant),
            silo = Program(TestKeys.Root);
        foreach (
            FrameType type in new[] { FrameType.Sign, FrameType.Cut, FrameType.ListSegments, FrameType.ReadAnswer }
        )
        {
            Send(program, type, 1);
            Send(silo, type, 2);
            Send(program, FrameType.Read, 3);
            Assert.Equal([2u, 3u], Received(program, _silo, silo).Order());
        }
        Assert.Equal(4, _silo.Seals.Refused[(int)SealFault.Forbidden]);
    }

    /// <summary>
    /// As an ordinary client of another tenant would: with a key that is right, and the numbers of somebody else's
    /// session or segment.
    /// </summary>
    [Fact]
    public void Tenants_speak_of_nobody_elses_sessions_and_segments()
    {
        KeyOwner web = KeyOwner.OfTenant("web"u8),
            shop = KeyOwner.OfTenant("shop"u8);
        SealedDriver program = Program(TestKeys.Tenant),
            operators = Program(TestKeys.Read(TestKeys.Root.OfOperatorsFile()));
        (KeyOwner Session, KeyOwner Segment, uint Number)[] frames =
        [
            (web, web, 1),
            (web, default, 2),
            (web, shop, 3),
            (shop, web, 4),
            (default, web, 5),
            (shop, shop, 6),
        ];
        foreach (
            FrameType type in new[]
            {
                FrameType.Read,
                FrameType.Write,
                FrameType.Trim,
                FrameType.Fence,
                FrameType.ListPages,
                FrameType.Control,
            }
        )
        {
            foreach (SealedDriver driver in new[] { program, operators })
            {
                foreach ((KeyOwner session, KeyOwner segment, uint number) in frames)
                    Send(driver, type, number, header =>
                        (header->Session, header->Segment) = (session.Mark(7), segment.Mark(8))
                    );
                Assert.Equal(driver == program ? [1u, 2u] : [1u, 2u, 3u, 4u, 5u, 6u], Received(driver, _silo));
            }
        }
        Assert.Equal(6 * 4, _silo.Seals.Refused[(int)SealFault.Forbidden]);
        Send(operators, FrameType.Sign, 7);
        Assert.Empty(Received(operators, _silo));
    }

    /// <summary>
    /// Who can send in another's name, with a key of his own, gets neither his answers under that key nor takes his
    /// place.
    /// </summary>
    [Fact]
    public void Nobody_takes_anothers_answers()
    {
        SealedDriver program = Program(TestKeys.Tenant),
            thief = Program(TestKeys.Read(TestKeys.Root.OfTenantNamed("shop")));
        Send(program, FrameType.Read, 1);
        Assert.Equal([1u], Received(program, _silo));
        Send(thief, FrameType.Read, 2);
        Assert.Equal([2u], Received(thief, _silo));
        _network.Inject(1, 0, thief.SealAside(_place.Address, Frame(FrameType.Read, 3)));
        Assert.Empty(Received(thief, _silo));
        Send(_silo, FrameType.ReadAnswer, 4, to: 1);
        Assert.Equal([4u], Received(_silo, program));
    }

    [Fact]
    public void Whoever_has_no_key_is_served_and_counted_where_that_is_allowed()
    {
        SealedDriver silo = Silo(SealRule.Accept),
            program = Program(TestKeys.Tenant);
        SimulatedDriver old = _network.CreateEndpoint();
        Send(old, FrameType.Read, 1);
        Assert.Equal([1u], Received(old, silo));
        Send(silo, FrameType.ReadAnswer, 2, to: old.Number);
        Received(silo, silo);
        Assert.Equal(1, old.Receive(_rx));
        Assert.NotEqual(0u, ((FrameHeader*)_rx[0].Header)->Crc);
        old.Release();
        Send(program, FrameType.Read, 3);
        Assert.Equal([3u], Received(program, silo));
        Assert.Equal((1, 1), (silo.Seals.PlainFrames, silo.Seals.Handshakes));
    }

    [Fact]
    public void Many_who_begin_and_never_end_shut_nobody_out()
    {
        SealedDriver program = Program(TestKeys.Tenant);
        Send(program, FrameType.Read, 1);
        Received(program, _silo);
        for (int i = 0; i < 600; i++)
        {
            SealedDriver idle = Program(TestKeys.Tenant);
            idle.Initiate(_place.Address);
            Received(_silo, _silo);
            idle.Dispose();
        }
        Send(program, FrameType.Read, 2);
        Assert.Equal([2u], Received(program, _silo));
        SealedDriver late = Program(TestKeys.Tenant);
        Send(late, FrameType.Read, 3);
        Assert.Equal([3u], Received(late, _silo));
    }

    /// <summary>
    /// Whatever strangers send, altered frames of programs among it: nothing of it is taken, and the next program is
    /// served.
    /// </summary>
    [Theory]
    [InlineData(SealRule.Require)]
    [InlineData(SealRule.Accept)]
    [Trait("kind", "fuzz")]
    public void Nonsense_does_no_harm(SealRule rule)
    {
        var random = new Random(Fuzz.Seed(7));
        SealedDriver silo = Silo(rule),
            program = Program(TestKeys.Tenant);
        Send(program, FrameType.Read, 1);
        Received(program, silo);
        for (int i = 0; i < 20_000; i++)
        {
            byte[] frame =
                random.Next(4) == 0
                    ? program.SealAside(_place.Address, Frame(FrameType.Read, 2, random.Next(200)))
                    : Frame((FrameType)random.Next(256), 2, random.Next(200));
            if (random.Next(3) == 0)
                frame = Frame(random.Next(2) == 0 ? FrameType.Keys : FrameType.KeysAnswer, 2, random.Next(200));
            _network.Inject(random.Next(1, 3), 0, Fuzz.Mutate(frame, random));
            if (i % 50 != 0)
                continue;
            _network.AdvanceTo(_network.NowNs + 1_000_000);
            int count = silo.Receive(_rx);
            Assert.True(rule == SealRule.Accept || count == 0, "a frame was taken that nobody sent");
            silo.Release();
        }
        Received(silo, silo);
        SealedDriver next = Program(TestKeys.Tenant);
        Send(next, FrameType.Read, 3);
        Assert.Equal([3u], Received(next, silo));
    }

    /// <summary>
    /// Two frames under one number give away what both say: so the wire is watched for it, here by a driver that
    /// repeats numbers on purpose.
    /// </summary>
    [Theory]
    [InlineData(SealDefect.None, 200)]
    [InlineData(SealDefect.RepeatsNumbers, 4)]
    internal void No_number_is_used_twice(SealDefect defect, int numbers)
    {
        var watch = new NumberWatch(_network.CreateEndpoint());
        var program = new SealedDriver(
            watch,
            TestKeys.Tenant,
            new SealedDriverOptions { ClockNs = () => _network.NowNs, Defect = defect }
        );
        Send(program, FrameType.Read, 0);
        Received(program, _silo);
        for (uint i = 1; i < 200; i++)
            Send(program, FrameType.Read, i);
        Assert.Equal(numbers, watch.Numbers.Count);
    }

    [Theory]
    [InlineData("")]
    [InlineData("# nothing\n")]
    [InlineData("root 12")]
    [InlineData("tenant web 0123456789abcdef 00")]
    [InlineData("tenant we b 0123456789abcdef 0000000000000000000000000000000000000000000000000000000000000000")]
    [InlineData("root 00000000000000000000000000000000000000000000000000000000000000zz")]
    public void What_is_no_key_file_is_refused_without_a_word_of_it(string text)
    {
        KeyFileException refused = Assert.Throws<KeyFileException>(() => TestKeys.Read(text));
        Assert.Contains("rum key", refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("0000", refused.Message, StringComparison.Ordinal);
    }

    private SealedDriver Silo(SealRule rule, SealDefect defect = SealDefect.None) =>
        new(
            _place,
            TestKeys.Root,
            new SealedDriverOptions
            {
                Answers = true,
                AnswersAside = false,
                Rule = rule,
                ClockNs = () => _network.NowNs,
                Defect = defect,
            }
        );

    private SealedDriver Program(ClusterKeys keys) =>
        new(_network.CreateEndpoint(), keys, new SealedDriverOptions { ClockNs = () => _network.NowNs });

    private static byte[] Frame(FrameType type, uint number, int payload = 0)
    {
        byte[] frame = new byte[FrameHeader.Size + payload];
        fixed (byte* start = frame)
        {
            var header = (FrameHeader*)start;
            FrameCodec.Start(header, type);
            header->Counter = number;
            header->Length = (ushort)payload;
            header->MessageLength = (uint)payload;
        }
        return frame;
    }

    private delegate void Alters(FrameHeader* header);

    private static void Send(IDriver from, FrameType type, uint number, Alters? alters = null, int to = 0)
    {
        fixed (byte* frame = Frame(type, number))
        {
            alters?.Invoke((FrameHeader*)frame);
            if (from.Traits.Checksummed)
                FrameCodec.Seal((FrameHeader*)frame, null, checksummed: true);
            var tx = new TxFrame { Peer = SimulatedNetwork.AddressOf(to), Header = frame };
            Assert.Equal(1, from.Send(new ReadOnlySpan<TxFrame>(in tx)));
        }
    }

    /// <summary>
    /// Lets frames and handshakes go to and fro, and returns the numbers of the frames that arrive at
    /// <paramref name="to"/>.
    /// </summary>
    private List<uint> Received(IDriver from, IDriver to, IDriver? another = null)
    {
        var numbers = new List<uint>();
        for (int round = 0; round < 6; round++)
        {
            _network.AdvanceTo(_network.NowNs + 1_000_000);
            int count = to.Receive(_rx);
            for (int i = 0; i < count; i++)
                numbers.Add(((FrameHeader*)_rx[i].Header)->Counter);
            to.Release();
            foreach (IDriver? other in new[] { from, another })
            {
                if (other is null || other == to)
                    continue;
                _network.AdvanceTo(_network.NowNs + 1_000_000);
                Assert.Equal(0, other.Receive(_rx));
                other.Release();
            }
        }
        return numbers;
    }

    private sealed class NumberWatch(IDriver inner) : IDriver
    {
        public HashSet<(uint Key, ulong Number)> Numbers { get; } = [];

        public DriverTraits Traits => inner.Traits;

        public int WaitDescriptor => inner.WaitDescriptor;

        public DriverCounters Counters => inner.Counters;

        public int Send(ReadOnlySpan<TxFrame> frames)
        {
            foreach (ref readonly TxFrame frame in frames)
            {
                var header = (FrameHeader*)frame.Header;
                if ((header->Flags & FrameFlags.Encrypted) != 0)
                    Numbers.Add((header->Crc, header->PacketNumber));
            }
            return inner.Send(frames);
        }

        public int Receive(Span<RxFrame> frames) => inner.Receive(frames);

        public void Release() => inner.Release();

        public bool PrepareWait() => inner.PrepareWait();

        public void FinishWait() => inner.FinishWait();

        public void Dispose() => inner.Dispose();
    }
}
