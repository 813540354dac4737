using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;
using Rum.Tests.Simulated;

namespace Rum.Transport.Tests.Keys;

/// <summary>
/// What a silo does against more strangers than it could look at, in the time of a simulated network.
/// </summary>
public sealed unsafe class FloodGateTests : IDisposable
{
    private const long Ms = 1_000_000;
    private const int FloodPerMs = 20;

    private readonly SimulatedNetwork _network = new(1);
    private readonly FilteredDriver _place;
    private readonly SimulatedDriver _stranger;
    private readonly RxFrame[] _rx = new RxFrame[64];
    private SealedDriver _silo;

    public FloodGateTests()
    {
        _place = new FilteredDriver(_network.CreateEndpoint());
        _stranger = _network.CreateEndpoint();
        _silo = Silo();
    }

    public void Dispose() => _network.Dispose();

    [Fact]
    public void A_flood_stays_outside_and_programs_notice_nothing()
    {
        SealedDriver program = Program();
        // The first frame waits for the key.
        Run(program, ms: 100, flood: 0);
        Run(program, ms: 200, FloodPerMs);
        long looked = _place.Received;
        Assert.Equal(1000, Run(program, ms: 1000, FloodPerMs));
        Assert.InRange(_place.Received - looked, 1000, 1000 + 600);
        Assert.InRange(_silo.Seals.Refused[(int)SealFault.Flood], 1000 * (FloodPerMs - 1), 1200 * FloodPerMs);

        // Who comes now has nothing to show yet.
        Assert.InRange(Run(Program(), ms: 1000, FloodPerMs), 900, 1000);

        // And when it is over everybody is looked at again.
        Run(program, ms: 20_000, flood: 0);
        Assert.Null(_place.Filter);
    }

    /// <summary>
    /// A silo's next life knows none of its keys. Its programs must hear so beside a flood, and aren't taken for one.
    /// </summary>
    [Fact]
    public void Programs_of_a_silos_life_before_are_no_strangers()
    {
        SealedDriver program = Program();
        Run(program, ms: 100, FloodPerMs);
        _silo = Silo();
        Assert.InRange(Run(program, ms: 1000, FloodPerMs), 900, 1000);
        Run(program, ms: 20_000, flood: 0);
        _silo = Silo();
        for (int i = 0; i < 100; i++)
            Run(program, ms: 1, flood: 0, frames: 50);
        Assert.Null(_place.Filter);
    }

    [Theory]
    [InlineData("foreign", SealFault.Flood, 0)]
    [InlineData("forged", SealFault.WrongKey, 0)]
    [InlineData("replayed", SealFault.Replayed, 1)]
    internal void A_flood_of_handshakes_costs_no_key_agreement_and_delays_no_program(
        string kind,
        SealFault refused,
        int agreements
    )
    {
        const int Programs = 20;
        byte[] frame = Initiation(kind == "foreign" ? TestKeys.OtherRoot : TestKeys.Tenant);
        if (kind == "forged")
            frame[^1] ^= 1;
        RunBeside(Program(), ms: 1000, frame, copies: 15);
        Assert.InRange(_silo.Seals.Refused[(int)refused], 13_000, 15_000);
        // A second try would come after 20 ms.
        for (int i = 0; i < Programs; i++)
            Assert.Equal(5, RunBeside(Program(), ms: 5, frame, copies: 15));
        Assert.Equal(agreements + 1 + Programs, _silo.Seals.Agreements);
        // Wrong keys get at most 200 refusals a second, for 1.1 s.
        Assert.InRange(_place.Counters.FramesSent, 1 + Programs, 1 + Programs + (agreements > 0 ? 10 : 221));
    }

    [Fact]
    public void More_handshakes_than_can_be_checked_are_sampled_and_shut_nobody_out()
    {
        byte[] frame = Initiation(TestKeys.Tenant);
        SealedDriver program = Program();
        RunBeside(program, ms: 200, frame, copies: 60);
        long received = _place.Received;
        Assert.Equal(100, RunBeside(program, ms: 100, frame, copies: 60));
        Assert.InRange(_place.Received - received, 100, 2000);
        Assert.NotEqual(0, RunBeside(Program(), ms: 5000, frame, copies: 60));
    }

    [Fact]
    public void A_tenant_that_begins_many_handshakes_leaves_room_for_the_others()
    {
        using var table = new KeyTable();
        using var responder = new HandshakeResponder(
            _place,
            new SealPolicy(TestKeys.Root, SealRule.Require),
            table,
            new HandshakeWorker(
                new HandshakeRandom(TestKeys.Root, null),
                new SealedDriverOptions { AnswersAside = false }
            )
        );
        SealFault Accept(byte[] frame) => responder.Accept(_stranger.Address, frame.AsSpan(FrameHeader.Size), 0);
        for (int i = 0; i < HandshakeResponder.QueuedPerOwnerMax; i++)
            Assert.Equal(SealFault.None, Accept(Initiation(TestKeys.Tenant)));
        byte[] late = Initiation(TestKeys.Tenant);
        Assert.Equal(SealFault.Flood, Accept(late));
        Assert.Equal(SealFault.None, Accept(Initiation(TestKeys.Read(TestKeys.Root.OfTenantNamed("shop")))));
        responder.SendResponses(0);
        Assert.Equal(SealFault.None, Accept(late));
    }

    /// <summary>The silo repeats its response; once others have pushed that out, the program begins anew.</summary>
    [Theory]
    [InlineData(0, 30, 1)]
    [InlineData(300, 3000, 302)]
    public void A_program_whose_response_was_lost_gets_its_key(int others, int ms, int agreements)
    {
        SealedDriver program = Program();
        program.Initiate(_place.Address);
        for (int i = 0; i <= others; i++)
        {
            if (i > 0)
                Program().Initiate(_place.Address);
            _network.AdvanceTo(_network.NowNs + Ms);
            Assert.Equal(0, _silo.Receive(_rx));
        }
        _network.AdvanceTo(_network.NowNs + Ms);
        Assert.Equal(1, program.Inner.Receive(_rx));
        program.Release();
        Assert.NotEqual(0, Run(program, ms, flood: 0));
        Assert.Equal(agreements, _silo.Seals.Agreements);
    }

    [Fact]
    public void Where_strangers_are_served_none_is_kept_away()
    {
        var policy = new SealPolicy(TestKeys.Root, SealRule.Require);
        _silo = Silo(policy);
        SealedDriver program = Program();
        Run(program, ms: 500, FloodPerMs);
        Assert.NotNull(_place.Filter);
        policy.Rule = SealRule.Accept;
        Run(program, ms: 100, FloodPerMs);
        Assert.Null(_place.Filter);
    }

    // A silo's next life has another socket.
    private SealedDriver Silo(SealPolicy? policy = null)
    {
        _place.SetFilter(null);
        return new SealedDriver(
            _place,
            TestKeys.Root,
            new SealedDriverOptions
            {
                Policy = policy,
                Answers = true,
                AnswersAside = false,
                ClockNs = () => _network.NowNs,
            }
        );
    }

    private SealedDriver Program(ClusterKeys? keys = null) =>
        new(
            _network.CreateEndpoint(),
            keys ?? TestKeys.Tenant,
            new SealedDriverOptions { ClockNs = () => _network.NowNs }
        );

    /// <summary>What a program with these keys sends first.</summary>
    private byte[] Initiation(ClusterKeys keys)
    {
        SimulatedDriver recorder = _network.CreateEndpoint();
        Program(keys).Initiate(recorder.Address);
        _network.AdvanceTo(_network.NowNs + Ms);
        Assert.Equal(1, recorder.Receive(_rx));
        return [.. new ReadOnlySpan<byte>(_rx[0].Header, FrameHeader.Size + _rx[0].PayloadLength)];
    }

    /// <summary>As <see cref="Run"/>, beside so many copies of a frame each millisecond.</summary>
    private int RunBeside(SealedDriver program, int ms, byte[] frame, int copies) =>
        Enumerable
            .Range(0, ms)
            .Sum(_ =>
            {
                for (int i = 0; i < copies; i++)
                    _network.Inject(_stranger.Number, 0, frame);
                return Run(program, ms: 1, flood: 0);
            });

    /// <summary>Frames of the program that the silo took while the flood went on.</summary>
    private int Run(SealedDriver program, int ms, int flood, int frames = 1)
    {
        int taken = 0;
        for (int i = 0; i < ms; i++)
        {
            for (int j = 0; j < flood; j++)
                Send(_stranger, FrameType.Read);
            for (int j = 0; j < frames; j++)
                Send(program, FrameType.Read);
            _network.AdvanceTo(_network.NowNs + Ms);
            for (int count; (count = _silo.Receive(_rx)) > 0 || _place.Waiting; _silo.Release())
                taken += count;
            _ = program.Receive(_rx);
            program.Release();
        }
        return taken;
    }

    private static void Send(IDriver from, FrameType type)
    {
        FrameHeader header;
        FrameCodec.Start(&header, type);
        var frame = new TxFrame { Peer = SimulatedNetwork.AddressOf(0), Header = (byte*)&header };
        Assert.Equal(1, from.Send(new ReadOnlySpan<TxFrame>(in frame)));
    }
}
