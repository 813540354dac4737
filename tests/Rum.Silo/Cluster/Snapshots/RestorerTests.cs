using Rum.Cli.Snapshots;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Snapshots;
using Rum.Silo.Council;
using Rum.Silo.Snapshots;
using Rum.Silo.Snapshots.Files;
using Rum.Silo.StateMachine;

namespace Rum.Cluster.Tests.Snapshots;

public sealed class RestorerTests
{
    private static readonly UInt128 Key = SegmentKey.FromName("table").Value;
    private readonly MachineCouncil _council = new();

    [Fact]
    public async Task A_restore_that_is_stopped_leaves_no_segment()
    {
        using var stop = new CancellationTokenSource();
        _council.After = async command =>
        {
            if (command is RestoreSegment)
                await stop.CancelAsync();
        };
        _council.Before = command => command is CloseSession ? Task.Delay(100) : Task.CompletedTask;

        await Assert.ThrowsAnyAsync<Exception>(() => RestoreAsync(Replacing.Nothing, stop.Token));

        Assert.Equal(RumError.NotFound, _council.Machine.Query(new ShowSegment(Key, default)).Error);
        Assert.Empty(_council.Machine.Sessions);
    }

    [Fact]
    public async Task Without_replace_a_segment_that_a_program_has_just_made_stays()
    {
        SegmentId made = default;
        _council.Before = command =>
        {
            if (made.Value == 0 && command is RestoreSegment)
                made = MakeOld();
            return Task.CompletedTask;
        };

        await Assert.ThrowsAnyAsync<Exception>(() =>
            RestoreAsync(Replacing.Nothing, TestContext.Current.CancellationToken)
        );

        Assert.Equal(made, Found);
    }

    [Fact]
    public async Task A_restore_whose_session_has_ended_says_so_and_replaces_nothing()
    {
        SegmentId old = MakeOld();
        _council.Before = command =>
        {
            if (command is CommitRestore)
                _council.Say(default, new Expire(command.Speaker, 1));
            return Task.CompletedTask;
        };

        Exception failed = await Assert.ThrowsAnyAsync<Exception>(() =>
            RestoreAsync(Replacing.WhenWhole, TestContext.Current.CancellationToken)
        );

        Assert.Contains("has ended", failed.Message);
        Assert.Equal(old, Found);
    }

    [Fact]
    public async Task A_restore_waits_for_a_council_that_cannot_decide_the_last_decree_now()
    {
        SegmentId old = MakeOld();
        int refused = 0;
        _council.Instead = command =>
            command is CommitRestore && refused++ < 2
                ? new CouncilAnswer(RumError.Unavailable, "no room for the log", 0, 0)
                : null;

        await RestoreAsync(Replacing.WhenWhole, TestContext.Current.CancellationToken);

        Assert.Equal(3, refused);
        Assert.NotEqual(old, Found);
    }

    // Its answer is lost, and who asks again finds the session ended.
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_restore_whose_session_ends_under_way_says_what_has_become_of_it(bool decided)
    {
        SegmentId old = MakeOld();
        bool lost = false;
        Task Lose(Command command)
        {
            if (command is not CommitRestore || lost)
                return Task.CompletedTask;
            lost = true;
            _council.Say(default, new Expire(command.Speaker, 1));
            throw new CouncilUnreachableException("no answer");
        }
        if (decided)
            _council.After = Lose;
        else
            _council.Before = Lose;

        Task restoring = RestoreAsync(Replacing.WhenWhole, TestContext.Current.CancellationToken);

        if (decided)
            await restoring;
        else
            Assert.Contains("has ended", (await Assert.ThrowsAnyAsync<Exception>(() => restoring)).Message);
        Assert.Equal(decided, old != Found);
    }

    [Fact]
    public async Task What_was_lost_already_when_the_snapshot_was_made_does_not_come_back_as_zeros()
    {
        SegmentId old = MakeOld();

        Exception failed = await Assert.ThrowsAnyAsync<Exception>(() =>
            RestoreAsync(Replacing.WhenWhole, TestContext.Current.CancellationToken, save: static writer =>
                writer.Encoder.AddExtent(new SegmentId(1), 0, SavedExtent.Lost)
            )
        );

        Assert.Contains("the first is extent 0", failed.Message);
        Assert.Equal(old, Found);
    }

    [Fact]
    public async Task Where_what_is_to_be_replaced_is_lost_it_is_said_how_it_is_freed()
    {
        MakeOld(64L * Layout.ExtentSize, SegmentFlags.Sparse);
        _council.Join(2);

        Exception failed = await Assert.ThrowsAnyAsync<Exception>(() =>
            RestoreAsync(Replacing.WhenWhole, TestContext.Current.CancellationToken)
        );

        Assert.Contains("is Lost", failed.Message);
        Assert.Contains("--free-first", failed.Message);
    }

    [Fact]
    public async Task What_is_whole_in_no_file_replaces_nothing_unasked()
    {
        SegmentId old = MakeOld();

        Exception failed = await Assert.ThrowsAnyAsync<Exception>(() =>
            RestoreAsync(Replacing.WhenWhole, TestContext.Current.CancellationToken, saved: false)
        );

        Assert.Contains("--accept-loss", failed.Message);
        Assert.Equal(old, Found);
    }

    [Theory]
    [InlineData(Replacing.WhenWhole)]
    [InlineData(Replacing.First)]
    internal async Task Where_there_is_no_room_for_both_the_old_can_be_freed_first(Replacing replacing)
    {
        const long Most = 10L * Layout.ExtentSize;
        _council.Say(default, new RaiseLevel(FeatureLevel.V04));
        SegmentId old = MakeOld(Most);
        // As the silo would.
        _council.After = command =>
        {
            _council.DropAll();
            return Task.CompletedTask;
        };
        Task restoring = RestoreAsync(replacing, TestContext.Current.CancellationToken, size: Most);
        if (replacing == Replacing.First)
        {
            await restoring;
            Assert.NotEqual(old, Found);
            return;
        }
        Exception failed = await Assert.ThrowsAnyAsync<Exception>(() => restoring);
        Assert.Contains(
            "The snapshot's segments take 640 MiB with their copies, "
                + "and those that they replace keep their 640 MiB until the restore is complete. --free-first",
            failed.Message
        );
        Assert.Equal(old, Found);
    }

    [Fact]
    public async Task A_truncated_pipe_imports_no_tenant_and_no_revocation()
    {
        _council.Say(default, new RaiseLevel(FeatureLevel.V03));
        _council.Say(default, new AdmitTenant("shop"));
        TenantEntry[] before = Tenants;

        await Assert.ThrowsAsync<SnapshotFileException>(() => ImportAsync(RestoreScope.Everything, missing: 1));

        Assert.Equal(before, Tenants);
        Assert.Empty(Stored);
    }

    [Fact]
    public async Task A_tenant_whose_number_is_taken_gets_its_segments_under_another()
    {
        _council.Say(default, new RaiseLevel(FeatureLevel.V03));
        _council.Say(default, new BindTenant("other", RestoreScope.HashOf("shop")));

        await ImportAsync(RestoreScope.Everything);

        Assert.Equal([("shop", Key), ("lab", Key), ("lab", SegmentKey.FromDirectory("files").Value)], Stored);
        Assert.Equal(RestoreScope.HashOf("shop"), Tenants.Single(static it => it.Name == "other").Number);
    }

    [Fact]
    public async Task One_tenant_or_segment_is_restored_alone_and_under_another_name()
    {
        _council.Say(default, new RaiseLevel(FeatureLevel.V03));
        await ImportAsync(new([], "shop"));
        await ImportAsync(new([], "shop", "copy"));
        Assert.Equal([("copy", 0u), ("shop", 3u)], Tenants.Select(static it => (it.Name, it.Generation)).Order());
        await ImportAsync(new(["table"], "lab", "old"));
        await ImportAsync(new(["files"], null, "old"));

        Assert.Equal(
            [
                ("shop", Key),
                ("copy", Key),
                ("lab", SegmentKey.FromName("old").Value),
                ("lab", SegmentKey.FromDirectory("old").Value),
            ],
            Stored
        );
    }

    [Theory]
    [InlineData("table", null, "Add --tenant")]
    [InlineData("files", "shop", "no segment or directory 'files' of tenant shop")]
    [InlineData("table", "shopp", "no tenant 'shopp'")]
    public async Task A_selection_that_cannot_be_restored_is_refused(string name, string? tenant, string why)
    {
        ulong decree = _council.Say(default, new RaiseLevel(FeatureLevel.V03)).Decree;
        Assert.Contains(why, (await Assert.ThrowsAsync<IOException>(() => ImportAsync(new([name], tenant)))).Message);
        Assert.Equal(decree, _council.Machine.Decree);
    }

    [Fact]
    public void A_renamed_tenant_finds_its_maps()
    {
        var saved = new SnapshotSegment { Tag = new("map/shop/carts/3", SegmentKind.Map, 5) };
        SnapshotSegment renamed = new RestoreScope([], "shop", "copy").Rename(saved);
        Assert.Equal(new("map/copy/carts/3", SegmentKind.Map, 5), renamed.Tag);
        Assert.Equal(SegmentKey.FromName("map/copy/carts/3").Value, renamed.Key);
    }

    private TenantEntry[] Tenants => [.. ((TenantsAnswer)_council.Machine.Query(new ListTenants())).Tenants];

    private IEnumerable<(string Tenant, UInt128 Key)> Stored =>
        from segment in ((SegmentsAnswer)_council.Machine.Query(new ListSegments(default, 100))).Segments
        select (Tenants.Single(it => it.Number == KeyOwner.Of(segment.Id.Value)).Name, segment.Key);

    private SegmentId Found =>
        Assert.IsType<SegmentAnswer>(_council.Machine.Query(new ShowSegment(Key, default))).Details!.Info.Id;

    private SegmentId MakeOld(long size = Layout.PageSize, SegmentFlags flags = default)
    {
        SessionId program = ((SessionResult)_council.Say(default, new OpenSession(1, "", "program", 0))).Session;
        SegmentId made = (
            (SegmentResult)
                _council.Say(new RequestId(program, 0, 1), new Allocate(program, Key, size, 1, flags, default))
        ).Segment;
        _council.Say(default, new CloseSession(program));
        return made;
    }

    // Shop's segment is in the shared namespace, and lab's number is not its hash.
    private Task ImportAsync(RestoreScope scope, int missing = 0)
    {
        TenantEntry shop = new("shop", RestoreScope.HashOf("shop"), 3, new Quota(1 << 30, 9, 9)),
            lab = new("lab", new KeyOwner(7), 0, Quota.Unlimited);
        SnapshotSegment[] segments =
        [
            new(new(shop.Number.Mark(1)), Key, 1, default, 1, default),
            new(new(lab.Number.Mark(2)), Key, 1, SegmentName.PerTenant, 1, default),
            new(new(lab.Number.Mark(3)), SegmentKey.FromDirectory("files").Value, 1, SegmentName.PerTenant, 1, default),
        ];
        var header = new SnapshotHeader(
            Guid.NewGuid(),
            1,
            "before",
            1,
            1,
            SnapshotExporter.NoSilo,
            64,
            segments,
            [],
            []
        )
        {
            Extras = new([], TenantCodec.Export([shop, lab])),
        };
        var pipe = new MemoryStream();
        new SnapshotEncoder(header, pipe.Write).Finish();
        pipe.SetLength(pipe.Length - missing);
        pipe.Position = 0;
        var restorer = new Restorer(new StreamRestoreSource(pipe, "pipe"), _council, static _ => { }) { Scope = scope };
        return restorer.RunAsync(Replacing.WhenWhole, TestContext.Current.CancellationToken);
    }

    private async Task RestoreAsync(
        Replacing replacing,
        CancellationToken stop,
        bool saved = true,
        long size = Layout.PageSize,
        Action<SnapshotWriter>? save = null
    )
    {
        using var directory = new TemporaryDirectory();
        var header = new SnapshotHeader(
            Guid.NewGuid(),
            1,
            "before",
            1,
            1,
            "silo",
            64,
            [new SnapshotSegment(new SegmentId(1), Key, size, default, 1, default)],
            saved ? [.. Enumerable.Range(0, 64).Select(static shard => new ShardId((ushort)shard))] : [],
            []
        );
        using (var writer = new SnapshotWriter(LocalDisk.Instance, directory.File("1.rumsnap"), header))
        {
            save?.Invoke(writer);
            writer.Finish();
        }
        var catalog = new SnapshotCatalog([directory.Path], []);
        var source = new FileRestoreSource(catalog, catalog.Candidates(null, out _), static _ => { });
        await RestoreCommand.RunAsync(new Restorer(source, _council, static _ => { }), replacing, stop);
    }

    /// <summary>A council without a network, and a place to do something before and after what it decides.</summary>
    private sealed class MachineCouncil : ICouncil
    {
        public MachineCouncil() => Join(1);

        public CouncilMachine Machine { get; } = new(Guid.NewGuid(), 1, 64);

        /// <summary>What is answered in place of a decision.</summary>
        public Func<Command, CouncilAnswer?> Instead { get; set; } = static _ => null;

        public Func<Command, Task> Before { get; set; } = static _ => Task.CompletedTask;

        public Func<Command, Task> After { get; set; } = static _ => Task.CompletedTask;

        /// <summary>The silo, in one of its lives.</summary>
        public void Join(ulong life) =>
            Say(
                default,
                new Join(
                    new Member(
                        default,
                        "silo",
                        new Incarnation(life),
                        "127.0.0.1:1",
                        "",
                        "",
                        "host",
                        "",
                        "",
                        1L << 30,
                        true
                    )
                )
            );

        public void DropAll()
        {
            Member silo = Machine.View.Members[0];
            IReadOnlyList<Drop> drops = ((DropsAnswer)Machine.Query(new GetDrops(silo.Id, silo.Incarnation, 0))).Drops;
            if (drops.Count > 0)
                Say(default, new Dropped(silo.Id, silo.Incarnation, drops[^1].Sequence));
        }

        // The restore's heartbeats come from another thread.
        public Result Say(RequestId id, Command command)
        {
            lock (Machine)
                return Machine.Apply(Machine.Decree + 1, id, command);
        }

        public async Task<CouncilAnswer> AskAsync(CouncilRequest request, CancellationToken cancellation)
        {
            cancellation.ThrowIfCancellationRequested();
            if (request is not CommandRequest asked)
            {
                lock (Machine)
                {
                    CouncilAnswer found = Machine.Query(request);
                    return found is StatusAnswer it
                        ? it with
                        {
                            Status = it.Status with { Details = new(Machine.Level) },
                        }
                        : found;
                }
            }
            if (Instead(asked.Command) is { } answer)
                return answer;
            await Before(asked.Command);
            Result result = Say(asked.Id, asked.Command);
            await After(asked.Command);
            return new CommandAnswer(RumError.None, "", Machine.Decree, Machine.ViewDecree, result);
        }
    }
}
