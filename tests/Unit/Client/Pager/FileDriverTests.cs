using System.Diagnostics;
using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager.Files;

namespace Rum.Unit.Tests.Pager;

/// <summary>Who drives operations on files.</summary>
public sealed unsafe class FileDriverTests
{
    private const int Operations = 40;

    // Each would wait for the next look at what waits for long, a quarter of a second; on a busy machine some wait as
    // long for a processor.
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(125);

    [Fact]
    public void Operations_that_nobody_waits_for_are_sent_while_a_silo_is_silent()
    {
        var silo = new SilentChannel();
        var driver = new FileDriver(silo, 0, static () => { }, static work => work(), new NoNews());
        var directory = new RemoteDirectory(
            "a",
            new SegmentHandle(new SegmentId(1), 1, new ShardId(0), SegmentFlags.None),
            1 << 30,
            new NoNews()
        );
        directory.BecomeVolume(1 << 30);
        byte* buffer = (byte*)NativeMemory.AllocZeroed(Layout.PageSize);
        int soon = 0;
        for (int i = 0; i < Operations; i++)
        {
            long begun = Stopwatch.GetTimestamp();
            Assert.False(
                driver.Start(
                    FileAction.Read,
                    directory.Pages,
                    i * (long)Layout.PageSize,
                    Layout.PageSize,
                    buffer,
                    (nint)(delegate* unmanaged<nint, long, int, void>)&Ended,
                    0,
                    later: true,
                    out _
                )
            );
            Assert.True(
                SpinWait.SpinUntil(() => silo.Asked > i && silo.IsListenedTo, TimeSpan.FromMinutes(1)),
                $"operation {i} is never sent"
            );
            if (Stopwatch.GetElapsedTime(begun) < Soon)
                soon++;
        }
        Assert.True(soon > Operations / 4, $"{soon} of {Operations} operations were sent at once");
        driver.Dispose();
        NativeMemory.Free(buffer);
    }

    [Fact]
    public void Who_begins_an_operation_tells_the_ends_that_another_thread_has_yet_to_tell()
    {
        var silo = new SilentChannel();
        var driver = new FileDriver(silo, 0, static () => { }, static work => work(), new NoNews());
        var directory = new RemoteDirectory(
            "a",
            new SegmentHandle(new SegmentId(1), 1, new ShardId(0), SegmentFlags.None),
            1 << 30,
            new NoNews()
        );
        directory.BecomeVolume(1 << 30);
        byte* buffer = (byte*)NativeMemory.AllocZeroed(Layout.PageSize);
        s_told = 0;
        s_goesOn.Reset();
        for (int i = 0; i < Operations; i++)
            Read(i);
        Assert.True(
            SpinWait.SpinUntil(() => silo.Asked == Operations, TimeSpan.FromMinutes(1)),
            "the operations are never sent"
        );
        silo.Answers = true;
        driver.LookAgain();
        Assert.True(
            SpinWait.SpinUntil(static () => Volatile.Read(ref s_told) == 1, TimeSpan.FromMinutes(1)),
            "no end is told"
        );
        Read(Operations);
        Assert.True(
            Volatile.Read(ref s_told) >= Operations,
            $"{s_told} of {Operations} ends are told while the first one's function runs"
        );
        s_goesOn.Set();
        Assert.True(
            SpinWait.SpinUntil(static () => Volatile.Read(ref s_told) == Operations + 1, TimeSpan.FromMinutes(1)),
            "the last end is never told"
        );
        driver.Dispose();
        NativeMemory.Free(buffer);

        void Read(int page) =>
            driver.Start(
                FileAction.Read,
                directory.Pages,
                page * (long)Layout.PageSize,
                Layout.PageSize,
                buffer,
                (nint)(delegate* unmanaged<nint, long, int, void>)&Hold,
                0,
                later: page < Operations,
                out _
            );
    }

    [Fact]
    public void A_read_that_is_under_way_fails_when_its_grant_is_revoked()
    {
        var silo = new SilentChannel();
        var driver = new FileDriver(silo, 0, static () => { }, static work => work(), new NoNews());
        var segment = new SegmentHandle(new SegmentId(1), 1, new ShardId(0), SegmentFlags.None);
        var directory = new RemoteDirectory("rum://lab/a", segment, 1 << 30, new NoNews());
        directory.BecomeVolume(1 << 30);
        byte* buffer = (byte*)NativeMemory.AllocZeroed(Layout.PageSize);
        var ended = (nint)(delegate* unmanaged<nint, long, int, void>)&NoteError;
        driver.Start(FileAction.Read, directory.Pages, 0, Layout.PageSize, buffer, ended, 0, later: true, out _);
        Assert.True(SpinWait.SpinUntil(() => silo.Asked == 1, TimeSpan.FromMinutes(1)), "the read is never sent");
        directory.IsRevoked = true;
        SpinWait.SpinUntil(static () => Volatile.Read(ref s_error) != 0, TimeSpan.FromMinutes(1));
        Assert.Equal((int)RumError.Forbidden, s_error);
        driver.Dispose();
        NativeMemory.Free(buffer);
    }

    private static readonly ManualResetEventSlim s_goesOn = new();
    private static int s_told,
        s_error;

    [UnmanagedCallersOnly]
    private static void NoteError(nint state, long bytes, int error) => Volatile.Write(ref s_error, error);

    [UnmanagedCallersOnly]
    private static void Ended(nint state, long bytes, int error) { }

    // The first one keeps its thread.
    [UnmanagedCallersOnly]
    private static void Hold(nint state, long bytes, int error)
    {
        if (Interlocked.Increment(ref s_told) == 1)
            s_goesOn.Wait();
    }

    /// <summary>A silo that takes requests, and answers them only where it is said to: by zeros.</summary>
    private sealed class SilentChannel : IPageChannel
    {
        private readonly Queue<(ulong Cookie, long Page)> _waiting = [];
        private int _asked;
        private bool _listened;

        public volatile bool Answers;

        /// <summary>Whoever drives waits for answers.</summary>
        public bool IsListenedTo => Volatile.Read(ref _listened);

        public int Asked => Volatile.Read(ref _asked);

        public int Capacity => 256;

        public int Outstanding => _asked;

        public int LandingBuffers => 0;

        public long NextDeadlineNs => long.MaxValue;

        public bool NeedsTimers => false;

        public bool TryRead(in SegmentHandle segment, long page, int count, ulong cookie)
        {
            _waiting.Enqueue((cookie, page));
            Interlocked.Increment(ref _asked);
            return true;
        }

        public bool TryWrite(in SegmentHandle segment, long page, byte* image, ulong cookie) => false;

        public bool TryTrim(in SegmentHandle segment, long page, int count, ulong cookie) => false;

        public void Submit() { }

        public int Cancel(ulong cookie)
        {
            Answers = true;
            return 1;
        }

        public int Poll(long nowNs, Span<PageCompletion> completions)
        {
            Volatile.Write(ref _listened, false);
            int count = 0;
            for (
                ;
                Answers && count < completions.Length && _waiting.TryDequeue(out (ulong Cookie, long Page) one);
                count++
            )
                completions[count] = new PageCompletion
                {
                    Cookie = one.Cookie,
                    Page = one.Page,
                    Operation = PageOperation.Read,
                    Status = PageStatus.Zero,
                };
            return count;
        }

        public void Lend(byte* buffer) { }

        public int WaitDescriptors(Span<int> descriptors) => 0;

        public bool PrepareWait()
        {
            Volatile.Write(ref _listened, true);
            return true;
        }

        public void FinishWait() { }
    }

    private sealed class NoNews : IClusterNews
    {
        public string Place(in SegmentHandle segment, long page) => "";

        public string Name(Incarnation silo) => "";

        public string Room() => "";

        public void Waits(string title, in SegmentHandle segment, long page, long waitedNs) { }
    }
}
