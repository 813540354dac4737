using Microsoft.Extensions.Logging.Abstractions;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Silo.Council;
using Rum.Silo.Paxos;
using Rum.Silo.StateMachine;
using Rum.Silo.Storage;

namespace Rum.Bench;

/// <summary>
/// The real leader of a council on the caller's thread, with its codecs, log entries and checkpoints. It has neither a
/// disk nor a network, whose fixed costs would hide what grows. Each request gets a turn of its own.
/// </summary>
internal sealed class DrivenCouncil : IDisposable
{
    private readonly byte[] _buffer = new byte[AnswerCodec.BytesMax];
    private ClusterView? _encoded;

    public DrivenCouncil(CouncilMachine state)
    {
        Leader = new CouncilLeader(
            new Store(
                state.ClusterId,
                state.Council[0],
                new PaxosDisk(state.Decree, CouncilSnapshot.Encode(state), [])
            ),
            CouncilMachine.LeaseMsMax,
            () => NowNs,
            NullLogger.Instance,
            static defect => throw new BenchException($"the council failed: {defect}"),
            new Link(),
            drive: new SeatDrive(1, static _ => 0)
        )
        {
            OwnSilo = new SiloId(1),
            LeaseGrace = TimeSpan.FromHours(1),
        };
        Turn();
    }

    public CouncilLeader Leader { get; }

    /// <summary>The leader's clock, which only the caller advances.</summary>
    public long NowNs { get; set; } = 1;

    /// <summary>The bytes of all answers that it has encoded.</summary>
    public long AnswerBytes { get; private set; }

    public T Ask<T>(CouncilRequest request)
        where T : CouncilAnswer
    {
        CouncilAnswer? answer = null;
        if (RequestCodec.TryDecode(_buffer.AsSpan(0, RequestCodec.Encode(_buffer, request)), out CouncilRequest? read))
            Leader.TryAsk(read, it => answer = it);
        Turn();
        if (answer is not T { Error: RumError.None } expected)
            throw new BenchException($"the council did not answer {request}: {answer?.Message}");
        // As in a silo, a view is encoded once for all who ask.
        ClusterView? view = (answer as ViewAnswer)?.View;
        if (view is null || !ReferenceEquals(view, _encoded))
            AnswerBytes += AnswerCodec.Encode(_buffer, answer);
        _encoded = view ?? _encoded;
        return expected;
    }

    /// <summary>Commits a command; a session's must be its first.</summary>
    public Result Say(Command command)
    {
        Result result = Ask<CommandAnswer>(new CommandRequest(new RequestId(command.Speaker, 0, 1), command)).Result;
        return result.Error == RumError.None
            ? result
            : throw new BenchException($"the council refused: {result.Message}");
    }

    public void Dispose() => Leader.Dispose();

    private void Turn()
    {
        while (Leader.Drive()) { }
    }

    private sealed class Link : ICouncilLink
    {
        public string Own => "leader";

        public void Send(string to, ReadOnlySpan<byte> message) { }

        public void Dispose() { }
    }

    private sealed class Store(Guid clusterId, ulong seat, PaxosDisk found) : ICouncilStore
    {
        // About what a record on disk has besides its commands.
        private const int RecordBytes = 64;

        public Guid ClusterId => clusterId;
        public uint Generation => 1;
        public ulong Seat => seat;
        public ulong Start => 1;
        public PaxosDisk Found => found;
        public long LogBytes { get; private set; }

        public void Append(IReadOnlyList<PaxosRecord> records) =>
            LogBytes += records.Sum(static it => RecordBytes + ((it as AcceptRecord)?.Value.Length ?? 0));

        public void Replace(ulong decree, ReadOnlySpan<byte> state, IReadOnlyList<PaxosRecord> remainder) =>
            LogBytes = 0;

        public ICouncilStore Reopen() => this;

        public void Dispose() { }
    }
}
