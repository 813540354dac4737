using System.Text.RegularExpressions;

namespace Rum.Client.Tests;

/// <summary>Files on remote memory when programs and silos end without a word.</summary>
[Trait("plane", "static")]
public sealed partial class FileProcessTests
{
    private const string Journal = "file tests: journal";

    // Only where a test waits for its end again and again: on a busy machine a program may be unheard for seconds.
    private static readonly (string, string) ShortLease = ("RUM_LEASE", "4");

    [Theory]
    [InlineData("auto")]
    [SoakData("udp")]
    public async Task What_was_acknowledged_outlives_a_killed_writer_and_the_next_one_goes_on(string transport)
    {
        using var cluster = new TestCluster(2) { Transport = "auto" };
        await cluster.StartAllAsync();
        long acknowledged = 0;
        for (int life = 0; life < Soak.Or(3, 4); life++)
        {
            using Child writer = Start(cluster, transport, ShortLease);
            await writer.SaysAsync("found");
            Assert.True(
                Last("found", writer) >= acknowledged,
                $"{acknowledged} records were acknowledged:\n{writer.Said}"
            );
            await AckedAsync(writer, 40 + (life * 13));
            await writer.KillAsync();
            Assert.DoesNotContain("VIOLATION", writer.Said);
            acknowledged = Last("acked", writer);
        }
    }

    [Fact]
    public async Task A_second_writer_is_refused_in_words_and_a_reader_is_not_or_it_waits_and_takes_over()
    {
        using var cluster = new TestCluster(1) { Transport = "auto" };
        await cluster.StartAllAsync();
        using Child first = Start(cluster, "auto");
        await AckedAsync(first, 100);
        await using (
            RumClient client = await RumClient.ConnectAsync(new RumClientOptions { Machines = cluster.Machines })
        )
        {
            SegmentBusyException busy = await Assert.ThrowsAsync<SegmentBusyException>(async () =>
                await client.OpenDirectoryAsync(Journal)
            );
            Assert.Contains($"the directory '{Journal}'", busy.Message);
            Assert.Contains($"rum-client-child:{first.Id}", busy.Message);
            await using RumDirectory directory = await client.OpenDirectoryAsync(Journal, RumAccess.Read);
            Assert.Equal("journal", Assert.Single(directory.ListFiles()).Name);
        }

        using Child second = Start(cluster, "auto");
        first.Say("enough");
        Assert.Equal(0, await first.ExitAsync());
        await second.SaysAsync("found");
        Assert.Equal(Last("ended", first), Last("found", second));
    }

    [Theory]
    [SoakData("auto")]
    [InlineData("udp")]
    [Trait("kind", "long")]
    public async Task A_writer_that_was_away_for_longer_than_its_lease_is_told_and_writes_nothing_any_more(
        string transport
    )
    {
        using var cluster = new TestCluster(1) { Transport = "auto" };
        await cluster.StartAllAsync();
        using Child first = Start(cluster, transport),
            second = Start(cluster, transport);
        await Eventually.Async(
            () => Last("acked", first) + Last("acked", second) >= 100,
            "one of them writes",
            () => first.Said + second.Said
        );
        (Child writer, Child heir) = Last("acked", first) > 0 ? (first, second) : (second, first);
        using (writer.Stall())
            await AckedAsync(heir, Last("acked", writer) + 100);
        int code = await writer.ExitAsync();
        Assert.True(
            code != 0 && writer.Said.Contains("SessionExpiredException"),
            $"it ended with {code}, and said:\n{writer.Said}"
        );
        await AckedAsync(heir, Last("acked", heir) + 200);
        heir.Say("enough");
        Assert.Equal(0, await heir.ExitAsync());
        using Child reader = new(Settings(cluster, transport), "read-journal", Journal);
        Assert.True(await reader.ExitAsync() == 0 && Last("found", reader) == Last("ended", heir), reader.Said);
    }

    [Theory]
    [InlineData(RumTransport.Auto)]
    [InlineData(RumTransport.Udp)]
    public async Task Readers_see_files_grow_and_never_what_another_file_has_in_their_place(RumTransport transport)
    {
        using var cluster = new TestCluster(1) { Transport = "auto" };
        await cluster.StartAllAsync();
        using Child journal = Start(cluster, "auto"),
            replacer = new(Settings(cluster, "auto"), "replace", "file tests: replaced");
        await AckedAsync(journal, 100);
        await AckedAsync(replacer, 2);
        await using RumClient client = await RumClient.ConnectAsync(
            new RumClientOptions { Machines = cluster.Machines, Transport = transport }
        );
        await using (RumDirectory directory = await client.OpenDirectoryAsync(Journal, RumAccess.Read))
        await using (RumFile file = await directory.OpenFileAsync("journal", create: false))
        {
            // Its length is known to others when it is flushed, or stored for a reason of its own.
            long before = file.Length;
            await Eventually.Async(
                async () => await file.ReadAsync(before, new byte[1]) == 1,
                "the reader sees more of the journal",
                () => journal.Said
            );
        }

        await using (RumDirectory directory = await client.OpenDirectoryAsync("file tests: replaced", RumAccess.Read))
        {
            int whole = 0,
                gone = 0;
            byte[] read = new byte[300_000];
            await Eventually.Async(
                async () =>
                {
                    foreach (RumFileInfo found in directory.ListFiles())
                    {
                        try
                        {
                            await using RumFile file = await directory.OpenFileAsync(found.Name, create: false);
                            for (int i = 0; i < 20; i++)
                            {
                                int bytes = await file.ReadAsync(0, read),
                                    other = read.AsSpan(0, bytes).IndexOfAnyExcept(read[0], (byte)0);
                                Assert.True(
                                    other < 0,
                                    $"{found.Name} of {read[0]} has {read[Math.Max(other, 0)]} at {other}"
                                );
                                if (bytes > 0)
                                    whole++;
                            }
                        }
                        catch (SegmentNotFoundException)
                        {
                            gone++;
                        }
                    }

                    return whole > 20 && gone > 5;
                },
                "the reader meets files that are there and files that go",
                () => $"{whole} whole, {gone} gone; {replacer.Said}"
            );
        }
    }

    [Fact]
    public async Task With_two_copies_a_killed_silo_costs_no_record()
    {
        using var cluster = new TestCluster(3) { Transport = "auto" };
        await cluster.StartAllAsync();
        using Child writer = Start(cluster, "auto", ("RUM_COPIES", "2"));
        await AckedAsync(writer, 200);
        await cluster.Silo(2).KillAsync();
        await AckedAsync(writer, Last("acked", writer) + 2_000);
        await writer.KillAsync();
        using Child reader = new(Settings(cluster, "auto"), "read-journal", Journal);
        Assert.True(await reader.ExitAsync() == 0, reader.Said);
    }

    [Fact]
    public async Task Full_silos_refuse_in_words_lose_nothing_and_go_on_when_there_is_room()
    {
        using var cluster = new TestCluster(1) { Transport = "auto", CouncilMemory = "32M" };
        await cluster.StartAllAsync();
        await using RumClient client = await RumClient.ConnectAsync(
            new RumClientOptions { Machines = cluster.Machines, CacheBytes = 1 << 20 }
        );
        await using RumDirectory directory = await client.OpenDirectoryAsync("full");
        await using RumFile small = await directory.OpenFileAsync("small"),
            large = await directory.OpenFileAsync("large");
        byte[] piece = new byte[1 << 20];
        piece.AsSpan().Fill(7);
        for (int i = 0; i < 4; i++)
            await small.WriteAsync(i << 20, piece);
        int pieces = 0;
        OutOfRemoteMemoryException full = await Assert.ThrowsAsync<OutOfRemoteMemoryException>(async () =>
        {
            for (; pieces < 64; pieces++)
                await large.WriteAsync((long)pieces << 20, piece);
        });
        Assert.InRange(pieces, 10, 30);
        Assert.Contains("the file 'large' in the directory 'full'", full.Message);
        Assert.Matches($@"silo {cluster.Address(0)} has \S+ (B|KiB|MiB) free of 32 MiB", full.Message);
        // Room that is made is there at once, or as soon as the silo has dropped what was given back.
        Assert.True(await directory.DeleteFileAsync("small"));
        await large.WriteAsync((long)pieces << 20, piece);
        byte[] read = new byte[piece.Length];
        for (int i = 0; i <= pieces; i++)
        {
            Assert.Equal(piece.Length, await large.ReadAsync((long)i << 20, read));
            Assert.True(read.AsSpan().SequenceEqual(piece), $"piece {i} differs");
        }
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task Directories_come_back_from_snapshots()
    {
        using var cluster = new TestCluster(2) { Transport = "auto", Seats = true };
        await cluster.StartAllAsync();
        using (Child writer = Start(cluster, "auto"))
        {
            await AckedAsync(writer, 500);
            (int made, _, string errors) = await RumProcess.RunAsync(
                "snapshot",
                "create",
                "files",
                "--machines",
                cluster.Machines
            );
            Assert.True(made == 0, errors);
            await writer.KillAsync();
        }

        using var other = new TestCluster(1) { Transport = "auto" };
        await other.StartAllAsync();
        string[] files =
        [
            .. new[] { 0, 1 }.Select(silo => Path.Combine(cluster.DataOf(silo), "snapshots")).Where(Directory.Exists),
        ];
        (int restored, _, string wrong) = await RumProcess.RunAsync([
            "snapshot",
            "restore",
            "--machines",
            other.Machines,
            "--from",
            .. files,
        ]);
        Assert.True(restored == 0, wrong);
        using Child next = Start(other, "auto");
        await next.SaysAsync("found");
        Assert.True(Last("found", next) >= 500, next.Said);
        await AckedAsync(next, Last("found", next) + 200);
    }

    private static Child Start(TestCluster cluster, string transport, params (string Name, string Value)[] more)
    {
        Dictionary<string, string> settings = Settings(cluster, transport);
        foreach ((string name, string value) in more)
            settings[name] = value;
        return new Child(settings, "journal", Journal);
    }

    private static Dictionary<string, string> Settings(TestCluster cluster, string transport) =>
        new()
        {
            ["RUM_MACHINES"] = cluster.Machines,
            ["RUM_TRANSPORT"] = transport,
            ["RUM_CACHE"] = "1M",
        };

    private static Task AckedAsync(Child writer, long records) =>
        Eventually.Async(
            () =>
                writer.HasExited
                    ? throw new InvalidOperationException($"it ended:\n{writer.Said}")
                    : Last("acked", writer) >= records,
            $"{records} records are acknowledged",
            () => writer.Said
        );

    private static long Last(string what, Child writer) =>
        Numbers()
            .Matches(writer.Said)
            .Where(match => match.Groups[1].Value == what)
            .Select(match => long.Parse(match.Groups[2].Value))
            .LastOrDefault();

    [GeneratedRegex(@"^(found|acked|ended) (\d+)$", RegexOptions.Multiline)]
    private static partial Regex Numbers();
}
