using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Sessions;
using Rum.Silo.Paxos;
using Rum.Silo.StateMachine;
using Rum.Silo.Storage;

namespace Rum.Silo.Council;

/// <summary>
/// This silo's seat of the council: takes what was asked and what other seats say, and leads where it was elected
/// (<see cref="Leadership"/>). Elsewhere it names the leader (<see cref="Following"/>). One thread at a time has the
/// turn and with it all state (<see cref="VoterMailbox"/>). Public members may be called from any thread.
/// </summary>
internal sealed partial class CouncilLeader : ICouncil, IDisposable
{
    /// <summary>Requests that may wait; more are refused, and their senders ask again.</summary>
    public const int QueueMax = 1024;

    /// <summary>Commands in one decree.</summary>
    public const int BatchMax = 256;

    /// <summary>Bytes of log after which the state is written as a checkpoint.</summary>
    public const long CheckpointBytes = 4 << 20;

    // Whoever lacks more gets the state.
    private const int KeptMax = 128;

    private const long StallNs = 5_000_000_000;

    private readonly SeatState _seat;
    private readonly VoterMailbox _mailbox;
    private readonly SeatPost _post;
    private readonly SessionEnds _ends = new();
    private readonly TimeHistogram _syncs = new();
    private readonly Action<Exception> _failed;
    private readonly Thread? _thread;
    private ICouncilStore _store;

    // From a candidacy to the dismissal.
    private Leadership? _leadership;

    // None while it leads.
    private Following? _following;

    // A driven seat's turn goes on behind the disk.
    private bool _writes;

    /// <summary>
    /// Recovers the state from the store, which it takes over, and starts the thread. Throws
    /// <see cref="CouncilStoreException"/>.
    /// </summary>
    /// <param name="store">Checkpoint and log.</param>
    /// <param name="leaseMs">The lease of sessions that ask for none.</param>
    /// <param name="nowNs">A monotonic clock in nanoseconds.</param>
    /// <param name="log">Where it logs.</param>
    /// <param name="failed">Told, by whoever has the turn then, what defect ended it: nothing is decided any more, so
    /// the process should end. A disk that fails is none (<see cref="Trouble"/>).</param>
    /// <param name="link">To the other seats; taken over. Null: a council of one that stays alone.</param>
    /// <param name="silence">From when on a silo counts as silent.</param>
    /// <param name="drive">For a host that gives it its turns itself; null: a thread of its own does.</param>
    /// <param name="check">Sees the stored state before this voter sends or writes anything, and may throw.</param>
    public CouncilLeader(
        ICouncilStore store,
        int leaseMs,
        Func<long> nowNs,
        ILogger log,
        Action<Exception> failed,
        ICouncilLink? link = null,
        SilenceOptions? silence = null,
        SeatDrive? drive = null,
        Action<CouncilMachine>? check = null
    )
    {
        _seat = new SeatState(store.ClusterId, store.Generation, log, nowNs)
        {
            Machine = new CouncilMachine(store.ClusterId, store.Generation),
            LeaseMs = leaseMs,
            Silence = silence ?? new SilenceOptions(),
            Drive = drive,
        };
        _mailbox = new VoterMailbox(nowNs);
        _post = new SeatPost(link, _seat);
        _store = store;
        _failed = failed;
        _seat.Core = Recover(store);
        try
        {
            check?.Invoke(_seat.Machine);
        }
        catch
        {
            _post.Dispose();
            throw;
        }
        log.LogRecovered(store.ClusterId, store.Generation, _seat.Core.Chosen, _seat.Machine.Sessions.Count());
        if (drive is not null)
            return;
        _thread = new Thread(Run) { IsBackground = true, Name = "rum-council" };
        _thread.Start();
    }

    /// <summary>The cluster.</summary>
    public Guid ClusterId => _seat.ClusterId;

    /// <summary>Its generation.</summary>
    public uint Generation => _seat.Generation;

    /// <summary>This silo's seat.</summary>
    public ulong Seat => _store.Seat;

    /// <summary>Counters. The fields may be a moment apart.</summary>
    public CouncilCounters Counters => _seat.Counters;

    /// <summary>How long it took to make records durable, each time since the start.</summary>
    public IReadOnlyList<long> SyncTimes => _syncs.Snapshot();

    /// <summary>What was decided and noticed lately.</summary>
    public CouncilJournal Journal => _seat.Journal;

    /// <inheritdoc/>
    public bool LeadsHere => Volatile.Read(ref _leadership) is { Leads: true };

    /// <summary>
    /// Why its disk can't be written, so that this seat doesn't vote; empty while it can. Any thread.
    /// </summary>
    public string Trouble => _seat.Disk.Why;

    /// <summary>
    /// The silo of this very process, 0 while unknown: as long as the council's thread runs it is not silent.
    /// </summary>
    public SiloId OwnSilo
    {
        get => _seat.OwnSilo;
        set => _seat.OwnSilo = value;
    }

    /// <summary>
    /// How long the leader waits for a session's grain to propose a suspicion or an expiry that is due, before it does
    /// so itself.
    /// </summary>
    public TimeSpan ExpiryGrace
    {
        get => _seat.ExpiryGrace;
        init => _seat.ExpiryGrace = value;
    }

    /// <summary>How long a session is kept beyond its lease unless its process has exited. Zero: not at all.</summary>
    public TimeSpan LeaseGrace
    {
        get => _seat.LeaseGrace;
        init => _seat.LeaseGrace = value;
    }

    /// <summary>
    /// Called by whoever has the turn after decrees and when leadership comes or goes. It must be short.
    /// </summary>
    public Action<CouncilNews>? News { get; set; }

    /// <inheritdoc cref="SeatState.SessionsAreWatched"/>
    internal Func<bool> SessionsAreWatched
    {
        init => _seat.SessionsAreWatched = value;
    }

    /// <inheritdoc cref="SeatState.SessionGrains"/>
    internal Func<Usage.ISessionGrains?> SessionGrains
    {
        init => _seat.SessionGrains = value;
    }

    /// <inheritdoc cref="SeatState.RecoversAutomatically"/>
    internal bool RecoversAutomatically
    {
        init => _seat.RecoversAutomatically = value;
    }

    /// <inheritdoc cref="SeatState.RequiresKeys"/>
    internal bool RequiresKeys
    {
        init => _seat.RequiresKeys = value;
    }

    /// <inheritdoc cref="SeatState.SharesOperatorData"/>
    internal bool SharesOperatorData
    {
        init => _seat.SharesOperatorData = value;
    }

    /// <inheritdoc cref="SeatState.Surveyed"/>
    internal Action? Surveyed
    {
        get => _seat.Surveyed;
        set => _seat.Surveyed = value;
    }

    /// <inheritdoc cref="SeatState.OwnFacts"/>
    internal Func<SiloFacts>? OwnFacts
    {
        get => _seat.OwnFacts;
        set => _seat.OwnFacts = value;
    }

    /// <summary>What frames of this cluster carry, as far as this seat has applied its decrees. Any thread.</summary>
    public uint FrameGeneration => _seat.FrameGeneration;

    /// <summary>Its queues and tables. Whoever has the turn, or gives it.</summary>
    public IReadOnlyList<QueueLength> Queues
    {
        get
        {
            (int requests, int letters, int signs) = _mailbox.Waiting;
            return
            [
                new("requests", requests, QueueMax),
                new("letters", letters, QueueMax),
                new("signs of life", signs, QueueMax),
                new("requests under way", _leadership?.Count ?? 0, QueueMax),
                _seat.Core.Kept with
                {
                    Max = KeptMax,
                },
            ];
        }
    }

    /// <summary>Says that the council's thread has been stuck for seconds; null while it works. Any thread.</summary>
    internal string? Stall =>
        _mailbox.StalledNs is >= StallNs and long stalled
            ? $"the council's thread has been stuck for {stalled / 1_000_000_000} s; check the data disk"
            : null;

    /// <summary>When <see cref="Drive"/> is due, 0 for now. Not while it writes.</summary>
    public long DriveNs => _mailbox.DueNs;

    /// <summary>
    /// For a host that gives the turns: gives one, or goes on with it behind the disk. True: what the store was given
    /// is to be durable before the next call.
    /// </summary>
    public bool Drive()
    {
        if (!_writes && !_mailbox.TryAcquire())
            return false;
        bool well = Guard(GoOn);
        if (well && _writes)
            return true;
        GiveTurn(well);
        return false;
    }

    /// <summary>
    /// Takes a message of another seat as it came from the network; what is none, or is for somebody else, is dropped.
    /// </summary>
    public void Deliver(ReadOnlySpan<byte> message)
    {
        if (
            PaxosCodec.Decode(message) is { } letter
            && letter.To == Seat
            && letter.ClusterId == ClusterId
            && letter.Generation == Generation
        )
            _mailbox.Post(letter);
    }

    /// <summary>
    /// A sign of life of a silo, or of this one's own page thread. Any thread; short, allocates nothing that stays.
    /// </summary>
    public void TakeSign(in SiloSign sign)
    {
        _seat.Core.Busy.Heard(sign.Role, _seat.NowNs);
        _mailbox.Signs.Take(sign, OwnSilo, LeadsHere, _seat.NowNs);
        _mailbox.NoteHeartbeat();
    }

    /// <summary>Answers what waits, writes a checkpoint and ends the thread. Disposes store and link.</summary>
    public void Dispose()
    {
        _mailbox.Close();
        _thread?.Join();
        _store.Dispose();
        _post.Dispose();
    }

    private PaxosMember Recover(ICouncilStore store)
    {
        SeatDrive? drive = _seat.Drive;
        return new PaxosMember(
            store.Seat,
            store.Start,
            drive?.Nonce ?? (ulong)Random.Shared.NextInt64(),
            store.Found,
            new Replicated(this),
            _seat.NowNs,
            drive?.Random ?? Random.Shared.Next,
            new PaxosOptions { KeptMax = drive?.Defect == SeatDefect.KeepsAllDecrees ? int.MaxValue : KeptMax }
        );
    }

    // Like Work, with the disk's time between two calls.
    private void GoOn()
    {
        if (!HasDisk())
            return;
        bool more = true;
        if (_writes)
            more = Conclude(wrote: true);
        else
            Begin();
        while (more)
        {
            _writes = Write();
            if (_writes)
                return;
            more = Conclude(wrote: false);
        }
        _writes = false;
        End();
    }

    private void Finish()
    {
        if (Trouble.Length == 0 && _leadership is not null)
        {
            _seat.Core.Resign(_seat.NowNs);
            SendOut(durable: false);
        }
        try
        {
            if (Trouble.Length == 0 && _store.LogBytes > 0 && _seat.Core.Chosen > 0)
                Checkpoint();
        }
        catch (CouncilStoreException disk) when (disk.DiskFailed)
        {
            _seat.Log.LogNoCheckpoint(disk.Message);
        }
        _leadership?.Dismiss(Follow().Referral);
    }

    /// <summary>The state machine as the log's core sees it.</summary>
    private sealed class Replicated(CouncilLeader host) : IReplicated
    {
        private bool _restored;

        // Without a state it has no council, whatever an empty machine says.
        public IReadOnlyList<ulong> Council => _restored ? host._seat.Machine.Council : [];

        public void Apply(ulong decree, byte[] value) => host.Apply(decree, value);

        public byte[] Capture() => CouncilSnapshot.Encode(host._seat.Machine);

        public void Restore(ulong decree, byte[] state)
        {
            if (!CouncilSnapshot.TryDecode(state, out CouncilMachine? machine))
                throw new CouncilStoreException(
                    $"the state at log index {decree} is intact, but this version cannot read it; "
                        + $"start the version that wrote it"
                );
            Invariant.Check(machine.ClusterId == host.ClusterId);
            host._seat.Adopt(machine);
            _restored = true;
        }
    }
}
